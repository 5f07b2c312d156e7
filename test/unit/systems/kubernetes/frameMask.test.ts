import assert from 'node:assert/strict';
import { mask, unmask } from '../../../../src/systems/kubernetes/connection/frameMask';

describe('The mask of a WebSocket frame', () => {
  it('is that of RFC 6455 at each offset and length, and changes no other byte', () => {
    const key = Buffer.from('37fa21bd', 'hex');
    const source = Buffer.from('The bytes of one frame');
    for (let offset = 0; offset < 8; offset++) {
      for (let length = 0; length <= source.length; length++) {
        const expected = Buffer.alloc(32);
        const masked = source.subarray(0, length).map((byte, at) => byte ^ key.readUInt8(at % 4));
        expected.set(masked, offset);
        const output = Buffer.alloc(32);
        mask(source, key, output, offset, length);
        assert.deepEqual(output, expected);
        const frame = output.subarray(offset, offset + length);
        unmask(frame, key);
        assert.deepEqual(frame, source.subarray(0, length));
      }
    }
  });
});
