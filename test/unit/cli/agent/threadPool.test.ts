import assert from 'node:assert/strict';
import { enlargeThreadPool } from '../../../../src/cli/agent/threadPool';

describe('the thread pool for file operations', () => {
  const before = process.env.UV_THREADPOOL_SIZE;
  afterEach(() => {
    if (before === undefined) delete process.env.UV_THREADPOOL_SIZE;
    else process.env.UV_THREADPOOL_SIZE = before;
  });

  it('leaves no environment variable behind for hooks', () => {
    delete process.env.UV_THREADPOOL_SIZE;
    enlargeThreadPool();
    assert.equal(process.env.UV_THREADPOOL_SIZE, undefined);
  });

  it('keeps the size that the user has set', () => {
    process.env.UV_THREADPOOL_SIZE = '7';
    enlargeThreadPool();
    assert.equal(process.env.UV_THREADPOOL_SIZE, '7');
  });
});
