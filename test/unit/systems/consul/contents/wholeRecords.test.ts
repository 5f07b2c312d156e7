import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { bytesToShown } from '../../../../../src/core/util/fileName';
import { snapOf } from '../../../../support/snapshots/archives';
import { contentsOf } from '../../../../support/snapshots/reading';
import { kv, stateBin } from '../../../../support/snapshots/records';

type Key = [name: string | Uint8Array, value: Uint8Array, flags: bigint];

async function assertReadsKeys(keys: Key[], dialect?: 'old' | 'new'): Promise<void> {
  const records = keys.map((key) => kv(...key));
  const contents = await contentsOf(await snapOf(stateBin(records, dialect)));
  const expected = keys.map(([name, value, flags]) => {
    const key = Buffer.from(name);
    const bytes = Buffer.from(value);
    const exported = { key: key.toString(), flags: Number(flags), value: bytes.toString('base64') };
    return [`kv/${bytesToShown(key)}`, exported] as const;
  });
  const found = new Map<string, object | undefined>();
  for await (const object of contents.walk()) found.set(object.path, object.exported?.());
  assert.deepEqual(found, new Map(expected));
}

describe('the records of a Consul snapshot', () => {
  it('give each key its name, value and flags, in both dialects', async () => {
    const name = fc.oneof(
      fc.string({ minLength: 1, maxLength: 40 }),
      fc.uint8Array({ minLength: 1 }),
    );
    const value = fc.uint8Array({ maxLength: 300, size: 'max' });
    const keys = fc.array(fc.tuple(name, value, fc.constantFrom(0n, 7n)), { maxLength: 30 });
    const property = fc.property(keys, fc.constantFrom('old', 'new'), assertReadsKeys);
    await fc.assert(property, { numRuns: 30 });
  });

  it('are read whole if they span several chunks', async () => {
    const sizes = [3_000_000, 10, 1_048_000, 700, 0, 70_000];
    await assertReadsKeys(sizes.map((size, at) => [`k${at}`, randomBytes(size), 0n]));
  });
});
