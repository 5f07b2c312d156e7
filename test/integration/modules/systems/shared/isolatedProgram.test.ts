import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { checkIsolation, startIsolated } from '../../../../../src/systems/shared/isolatedProgram';
import { temporaryFolder } from '../../../../programs/folders';
import { MissingPart } from '../../../../programs/missingPart';
import { waitFor } from '../../../../programs/wait';

const SERVER = {
  title: 'a mock',
  programs: ['mock'],
  refuse: ({ message }: { message: string }) => new MissingPart('unshare', message),
};

describe('An isolated program', function () {
  this.timeout(60_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let listener: Server;
  let env: { PATH: string };
  let runs = 0;

  const at = (...names: string[]) => join(folder.path, ...names);

  async function outputOf(script: string, ...args: string[]): Promise<string> {
    const own = at(`run ${runs++}`);
    await mkdir(own);
    const program = startIsolated(SERVER, own, { script, args }, env);
    await waitFor('its end', () => Promise.resolve(program.ended()), { timeoutMs: 30_000 });
    return program.output();
  }

  before(async () => {
    folder = await temporaryFolder('isolated');
    for (const name of ['my bin', 'real']) await mkdir(at(name));
    await writeFile(at('real', 'program'), '#!/bin/sh\necho started\n', { mode: 0o755 });
    await writeFile(at('real', 'data'), 'real');
    await symlink(at('real', 'program'), at('my bin', 'mock'));
    listener = createServer();
    env = { PATH: `${at('my bin')}:${process.env['PATH'] ?? ''}` };
    await checkIsolation(SERVER, env);
    await once(listener.listen(at('real', 'socket')), 'listening');
  });
  after(async () => {
    listener.close();
    await folder.remove();
  });

  it('starts through a link, and writes into its own folder', async () => {
    assert.equal(await outputOf('mock > said; cat said'), 'started\n');
  });

  it('sees neither the files nor the sockets next to its program', async () => {
    assert.equal(await outputOf('ls "$1"', at('real')), 'program\n');
  });

  it('cannot write into a folder of programs', async () => {
    assert.match(await outputOf('touch "$1/new"', at('my bin')), /Read-only file system/);
    assert.deepEqual(await readdir(at('my bin')), ['mock']);
  });

  it('has only a loopback device, and an empty /run', async () => {
    assert.match(await outputOf('ls -A /run; ip -o link show up'), /^1: lo:.*\n$/);
  });
});
