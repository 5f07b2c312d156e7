import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { parse } from 'yaml';
import { toYaml } from '../../../../../src/systems/kubernetes/objects/yaml';
import type { Json } from '../../../../../src/systems/shared/jsonValues';

describe('The YAML of a Kubernetes object', () => {
  it('has sorted keys, exact integers and readable texts', () => {
    const value = {
      b: [{ image: 'nginx:1', on: 'no' }],
      a: { id: 9007199254740993n, text: 'x\n y\n' },
    };
    assert.equal(
      toYaml(value),
      'a:\n  id: 9007199254740993\n  text: |\n    x\n     y\nb:\n- image: nginx:1\n  "on": "no"\n',
    );
  });

  it('is read as the same value by YAML 1.1 and 1.2', async () => {
    const parts = [
      '\n',
      '\n',
      ' ',
      '\t',
      '\r',
      ':',
      '#',
      '-',
      'a',
      'e',
      'on',
      '0755',
      '1',
      'm',
      '"',
      '\u0085',
      '\u2028',
      '😀',
    ];
    const text = fc.string({ unit: fc.constantFrom(...parts), maxLength: 6 });
    const { value } = fc.letrec<{ value: Json }>((tie) => ({
      value: fc.oneof(
        { maxDepth: 3 },
        text,
        fc.integer(),
        fc.constantFrom(null, true),
        fc.array(tie('value'), { maxLength: 3 }),
        fc.dictionary(text, tie('value'), { maxKeys: 3, noNullPrototype: true }),
      ),
    }));
    const roundTrip = (spec: Json) => {
      for (const version of ['1.1', '1.2'] as const)
        assert.deepEqual(parse(toYaml({ spec }), { version }), { spec });
    };
    await fc.assert(fc.property(value, roundTrip), { numRuns: 1000 });
  });
});
