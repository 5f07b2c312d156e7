import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { EndMark } from '../../../../../src/systems/kubernetes/data/helper/endMark';

const MARK = '\x01abc';
const output = fc
  .string({ unit: fc.constantFrom('\x01', '\x01a', '\x01ab', 'b', 'c', '0', '\xff') })
  .filter((text) => !text.includes(MARK));
const sizes = fc.array(fc.nat(6), { maxLength: 40, size: 'max' });

function read(text: string, chunkSizes: number[]) {
  const mark = new EndMark(MARK);
  const bytes = Buffer.from(text, 'latin1');
  let at = 0;
  const parts = [...chunkSizes, bytes.length].map((size) =>
    mark.push(bytes.subarray(at, (at += size))),
  );
  return { text: Buffer.concat(parts).toString('latin1'), code: mark.code };
}

describe('EndMark', () => {
  it('returns exactly the output and the exit code, however they arrive', async () => {
    await fc.assert(
      fc.property(output, fc.nat(255), output, sizes, (text, code, later, chunkSizes) => {
        const sent = text + MARK + String(code).padStart(3, '0') + later;
        assert.deepEqual(read(sent, chunkSizes), { text, code });
      }),
    );
  });

  it('has no exit code if any of the end is lost', async () => {
    await fc.assert(
      fc.property(output, fc.nat(10), sizes, (text, lost, chunkSizes) => {
        assert.equal(read(`${text}${MARK}000`.slice(0, -1 - lost), chunkSizes).code, undefined);
      }),
    );
  });
});
