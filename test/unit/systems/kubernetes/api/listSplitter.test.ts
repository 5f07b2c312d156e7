import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { ListSplitter } from '../../../../../src/systems/kubernetes/api/listSplitter';

const text = fc.string({ unit: fc.constantFrom('"', '\\', '{', '}', '[', ']', ',', 'ü', '🗄') });
const item = fc.dictionary(text, fc.oneof(text, fc.array(text), fc.jsonValue({ maxDepth: 2 })));

describe('ListSplitter', () => {
  it('returns the bytes of each item and the rest of the list, however they arrive', async () => {
    await fc.assert(
      fc.property(
        fc.array(item),
        item,
        fc.integer({ min: 1, max: 200 }),
        fc.nat(2),
        (items, metadata, size, indent) => {
          const texts = items.map((one) => JSON.stringify(one, undefined, indent));
          const around = JSON.stringify(metadata);
          const listOf = (all: string[]) =>
            `{"a":${around},"items":[${all.join(indent ? ' ,\n' : ',')}],"z":${around}}`;
          const bytes = Buffer.from(listOf(texts));
          const splitter = new ListSplitter();
          const found: Buffer[] = [];
          for (let at = 0; at < bytes.length; at += size)
            found.push(...splitter.push(bytes.subarray(at, at + size)));
          assert.deepEqual(found.map(String), texts);
          assert.deepEqual(JSON.parse(splitter.envelope), JSON.parse(listOf([])));
        },
      ),
    );
  });

  it('leaves no valid envelope if the list is cut anywhere', () => {
    const bytes = Buffer.from('{"metadata":{},"items":[{"a":"]}"},{"b":[{}]}]}');
    for (let end = 0; end < bytes.length; end++) {
      const splitter = new ListSplitter();
      splitter.push(bytes.subarray(0, end));
      assert.throws(() => JSON.parse(splitter.envelope), SyntaxError);
    }
  });
});
