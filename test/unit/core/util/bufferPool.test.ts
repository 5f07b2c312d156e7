import assert from 'node:assert/strict';
import {
  POOL_BUFFER_BYTES,
  releaseBuffer,
  acquireBuffer,
} from '../../../../src/core/util/bufferPool';

describe('memory for pieces of files', () => {
  it('is used again once it was given back, and by one at a time', () => {
    const [one, other] = [acquireBuffer(), acquireBuffer()];
    assert.notEqual(one.buffer, other.buffer);
    assert.equal(one.length, POOL_BUFFER_BYTES);
    releaseBuffer(one);
    releaseBuffer(one);
    const [again, next] = [acquireBuffer(), acquireBuffer()];
    assert.equal(again.buffer, one.buffer);
    assert.equal(again.length, POOL_BUFFER_BYTES);
    assert.notEqual(next.buffer, one.buffer);
  });

  it('stays with who still has a part of it', () => {
    const one = acquireBuffer();
    releaseBuffer(one.subarray(10));
    assert.notEqual(acquireBuffer().buffer, one.buffer);
    releaseBuffer(one.subarray(0, 10));
    assert.equal(acquireBuffer().buffer, one.buffer);
  });

  it('is nobody else’s', () => {
    const own = Buffer.alloc(POOL_BUFFER_BYTES);
    releaseBuffer(own);
    assert.notEqual(acquireBuffer().buffer, own.buffer);
  });
});
