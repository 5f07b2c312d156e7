import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { untilWritable } from '../../../../../src/systems/docker/engine/untilWritable';

describe('waiting for a stream to become writable', () => {
  it('leaves no listener, however often the stream was full', async () => {
    const stream = new PassThrough({ highWaterMark: 1 });
    const before = stream.listenerCount('close');
    for (let i = 0; i < 20; i++) {
      assert.equal(stream.write('ab'), false);
      const room = untilWritable(stream);
      stream.read();
      await room;
    }
    assert.equal(stream.listenerCount('close'), before);
    stream.write('ab');
    const closed = untilWritable(stream);
    stream.destroy();
    await closed;
  });
});
