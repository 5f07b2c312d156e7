import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { WINDOW_BYTES } from '../../../../src/cli/servers/commandProtocol';
import { OutputSender } from '../../../../src/cli/servers/outputSender';
import { flushStream } from '../../../../src/cli/terminal/terminal';

function onSilentLink() {
  const waiting: ((error: Error) => void)[] = [];
  const print = () => new Promise<void>((_, reject) => waiting.push(reject));
  const sender = new OutputSender(print, () => undefined);
  return { waiting, sender, stdout: sender.stream('stdout') };
}

describe('The output of a command on a server', () => {
  it('does not wait for a silent laptop, and is repeated in the result', async () => {
    const { sender, stdout } = onSilentLink();
    for (let line = 0; line < 100; line++) stdout.write('a line\n');
    await flushStream(stdout);
    const { count, rest } = await sender.finish();
    assert.deepEqual([count, rest.length], [100, 100]);
  });

  it('waits while the window is full, and has a gap if the connection is then lost', async () => {
    const { sender, stdout, waiting } = onSilentLink();
    const written = new Promise((resolve) => stdout.write(Buffer.alloc(2 * WINDOW_BYTES), resolve));
    assert.equal(await Promise.race([written, nextTurn('waits')]), 'waits');
    for (const reject of waiting) reject(new Error('Lost.'));
    assert.match(String(await written), /connection was lost/);
    const { count, rest } = await sender.finish();
    assert.equal(count, rest.length + 1);
  });
});
