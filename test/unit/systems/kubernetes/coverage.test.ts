import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { isCovered } from '../../../../src/core/contents/compare';
import { coverageOf, isSelected } from '../../../../src/systems/kubernetes/archive/selection';
import { type ObjectRef, pathOf } from '../../../../src/systems/kubernetes/objects/paths';

const NAMESPACES = ['shop', 'shop-test', 'secrets'];
const NAMESPACED = ['secrets', 'deployments.apps', 'secrets.a.io'];
const REFS = NAMESPACES.flatMap((name): ObjectRef[] => [
  ...['namespaces', 'nodes'].map((resource) => ({ resource, name })),
  ...NAMESPACED.map((resource) => ({ resource, namespace: name, name: 'shop' })),
]);

describe('The coverage of a Kubernetes backup', () => {
  it('is what is selected, without the gaps', async () => {
    const some = <T>(values: T[]) => fc.subarray(values, { maxLength: 2 });
    const filter = (...names: string[]) =>
      fc.record({ include: some(names), exclude: some(names) }, { requiredKeys: ['exclude'] });
    const folders = [
      'namespace/shop/',
      'namespace/secrets/secrets/',
      'cluster/nodes/',
      'cluster/namespaces/',
    ];
    const selections = fc.record(
      {
        namespaces: filter(...NAMESPACES, '*', '**', 'shop*', '*-test'),
        resources: filter(...NAMESPACED, 'namespaces', 'nodes', '*', '*.apps', 's*s'),
        clusterObjects: fc.boolean(),
        only: some(folders),
      },
      { requiredKeys: ['namespaces', 'resources', 'clusterObjects'] },
    );
    const lacking = some([
      { resource: 'secrets' },
      { resource: 'nodes' },
      { resource: 'deployments.apps', namespace: 'shop' },
    ]);
    const agrees = fc.property(selections, lacking, (selection, gaps) => {
      const coverage = coverageOf(
        selection,
        gaps.map((gap) => ({ ...gap, reason: 'forbidden' })),
      );
      for (const ref of REFS) {
        const isGap = gaps.some(
          ({ resource, namespace = ref.namespace }) =>
            resource === ref.resource && namespace === ref.namespace,
        );
        assert.equal(
          isCovered(coverage, pathOf(ref)),
          isSelected(selection, ref) && !isGap,
          pathOf(ref),
        );
      }
    });
    await fc.assert(agrees, { numRuns: 500 });
  });
});
