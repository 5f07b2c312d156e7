import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SshConnection } from '../../../src/systems/shared/docker/engine/connectionPool';

const PIECE = 4096;
const PIECES = 250;

describe('What goes through ssh', () => {
  it('has left before its memory is used again, however slowly it is taken', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-ssh-'));
    try {
      // A mock ssh that reads nothing for a while.
      await writeFile(join(folder, 'ssh'), '#!/bin/sh\nsleep 0.5\ncat > "$1"\n');
      await chmod(join(folder, 'ssh'), 0o755);
      const taken = join(folder, 'taken');
      const connection = new SshConnection([taken], {
        PATH: `${folder}:${process.env['PATH'] ?? ''}`,
      });
      connection.resume();
      const memory = Buffer.alloc(PIECE);
      for (let at = 0; at < PIECES; at += 1) {
        memory.fill(at);
        await new Promise((resolve) => connection.write(memory, resolve));
      }
      connection.end();
      await once(connection, 'end');
      const expected = Array.from({ length: PIECES }, (_, at) => Buffer.alloc(PIECE, at));
      assert.ok((await readFile(taken)).equals(Buffer.concat(expected)));
    } finally {
      await rm(folder, { recursive: true });
    }
  });
});
