import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { temporaryFolder } from '../../programs/folders';

const LEAVE = join(__dirname, '../../../src/cli/exit.js');

describe('The command line process', function () {
  this.timeout(60_000);

  it('exits even if a thread hangs on an unresponsive network share', async () => {
    const folder = await temporaryFolder('leave');
    try {
      // Opening a pipe without a writer hangs like a dead share.
      const pipe = join(folder.path, 'pipe');
      await promisify(execFile)('mkfifo', [pipe]);
      const script = `
        const { exitProcess } = require(${JSON.stringify(LEAVE)});
        require('node:fs/promises').open(${JSON.stringify(pipe)});
        exitProcess(0, async (text) => console.log(text));`;
      const ended = promisify(execFile)(process.execPath, ['-e', script], {
        timeout: 40_000,
        killSignal: 'SIGTERM',
      });
      await assert.rejects(ended, { signal: 'SIGKILL', stdout: /does not respond.*been 0/ });
    } finally {
      await folder.remove();
    }
  });

  it('fails if its work waits for something that can no longer happen', async () => {
    const script = `
      const { unlessAbandoned } = require(${JSON.stringify(LEAVE)});
      unlessAbandoned(new Promise(() => {}));`;
    const ended = promisify(execFile)(process.execPath, ['-e', script]);
    await assert.rejects(ended, { code: 1, stderr: /core\.unexpected/ });
  });
});
