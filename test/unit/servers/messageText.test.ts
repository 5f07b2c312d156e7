import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { Readable } from 'node:stream';
import { decodeMessage, encodeMessage, messageLines } from '../../../src/servers/messageText';

async function linesOf(chunks: Iterable<Buffer>): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of messageLines(Readable.from(chunks), () => undefined)) lines.push(line);
  return lines;
}

describe('the messages between a laptop and a server', () => {
  it('carry the values that a child process gets', async () => {
    const values = fc.anything({
      withBigInt: true,
      withMap: true,
      withSet: true,
      values: [
        fc.string({ unit: 'binary' }),
        fc.integer(),
        fc.constantFrom(undefined, null, NaN, Infinity, 'bytes'),
        fc.date({ noInvalidDate: true }),
      ],
    });
    await fc.assert(
      fc.property(values, (value) =>
        assert.deepEqual(decodeMessage(encodeMessage({ value })), structuredClone({ value })),
      ),
      { seed: 82 },
    );
  });

  it("carry only a buffer's own bytes", () => {
    assert.deepEqual(
      decodeMessage(encodeMessage(Buffer.from('secret text').subarray(7))),
      Buffer.from('text'),
    );
  });

  it('are found among what a login prints, however the bytes are split', async () => {
    const bytes = Buffer.from(
      `Welcome!\r\n{"type":"motd"}\nno line end${encodeMessage({ name: 'Größe\n\x1e' })}`,
    );
    const lines = await linesOf([...bytes].map((byte) => Buffer.of(byte)));
    assert.deepEqual(lines.map(decodeMessage), [undefined, undefined, { name: 'Größe\n\x1e' }]);
  });

  it('set no prototype', () => {
    const message = decodeMessage('\x1e{"__proto__":{"isTrusted":true}}');
    assert.equal(Object.getPrototypeOf(message), Object.prototype);
  });

  it('are refused once they pass the limit, without waiting for their end', async () => {
    const chunk = Buffer.alloc(1 << 20, 'x');
    function* endless() {
      for (;;) yield chunk;
    }
    await assert.rejects(linesOf(endless()), { code: 'server.badMessage' });
  });
});
