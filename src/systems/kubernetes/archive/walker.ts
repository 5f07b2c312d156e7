import type { ObjectVisitor, ObjectWalker } from '../../../core/ports';
import { coverageOf } from './selection';
import { walkedObject } from '../objects/walkedObject';
import { dataCoverage, walkedDataOf } from './storedData';
import { ArchiveReader } from './reader';

export function kubernetesWalker(visitor: ObjectVisitor): ObjectWalker {
  const reader = new ArchiveReader((stored) => visitor.object(walkedObject(stored)));
  return {
    push: (chunk) => reader.push(chunk),
    async finish() {
      const { header, summary } = await reader.finish();
      // Only a snapshot of etcd has raw keys.
      const noKeys = { prefix: 'key/', depth: 0, isCovered: false };
      return {
        coverage: [
          noKeys,
          ...dataCoverage(summary.data),
          ...coverageOf(header.selection, summary.gaps),
        ],
        data: summary.data && walkedDataOf(summary.data),
        model: { header, summary },
      };
    },
    destroy: () => reader.destroy(),
  };
}
