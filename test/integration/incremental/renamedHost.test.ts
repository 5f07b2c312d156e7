import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { startEngine } from '../../programs/docker/engine';
import { runInNode } from '../../programs/docker/labNode';
import { importResticImage, useQuickResticKeys } from '../../programs/storage/restic';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import { IncrementalSite } from './support/incrementalSite';

const historySchema = z.object({
  versions: z.array(z.object({ id: z.string(), change: z.string() })),
});

describe('A Docker host that gets another host name', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  let at: CliWorkspace;
  const ids: string[] = [];

  async function backUp() {
    const { manifest } = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
    ids.push(manifest.id);
    return manifest;
  }

  async function rename(name: string): Promise<void> {
    await runInNode(site.engine.node, 'hostname', name);
  }

  before(async () => {
    const engine = await startEngine({ hostname: 'web1' });
    await importResticImage(engine);
    site = await IncrementalSite.make(engine);
    at = new CliWorkspace(join(site.fixture.folder, 'cli'), { KEY: 'a passphrase for tests' });
    const encryption = { passphrase: { env: 'KEY' } };
    await at.configure({
      prod: { system: 'docker', host: engine.host, incremental: true, encryption },
    });
    await site.inVolume('data', 'echo first > file; echo same > same');
    await site.inVolume('other', 'echo first > file');
    await backUp();
    await rename('shop1');
    await site.inVolume('data', 'echo second > file');
  });

  after(async () => {
    await site.engine.stop();
    await site.fixture.remove();
  });

  it('stays restorable, and goes on with its repository', async () => {
    const { inventory } = await backUp();
    assert.equal(inventory?.lost, undefined);
    assert.equal((await at.run(['status'])).code, 0);
    assert.equal((await readdir(join(at.backupFolder, 'prod', 'restic'))).length, 1);
  });

  it('has one history of a file, and differs only in what has changed', async () => {
    const history = await at.json(['history', 'prod', 'volume/shop1/data/file']);
    const { versions } = historySchema.parse(history);
    assert.deepEqual(
      versions.map(({ id, change }) => [id, change]),
      [
        [ids[0], 'added'],
        [ids[1], 'changed'],
      ],
    );
    for (const options of [[], ['--patch']]) {
      const { out } = await at.run(['diff', ...ids, ...options]);
      assert.deepEqual(out.match(/^[-+~] .*/gm), ['~ volume/shop1/data/file']);
      if (options.length > 0) assert.match(out, /-first\n\+second/);
    }
  });

  it('has a loss noticed across a rename, and the printed restore brings it back', async () => {
    await rename('shop2');
    await site.inVolume('data', 'rm file same');
    await site.inVolume('other', 'echo newer > file');
    const { code, err } = await at.run(['backup', 'prod']);
    assert.equal(code, 4, err);
    const [, command = ''] = /"cluster-backup (restore [^"]*)"/.exec(err) ?? [];
    await at.json([...command.split(' '), '--yes']);
    assert.equal(await site.inVolume('data', 'cat file'), 'second\n');
    assert.equal(await site.inVolume('other', 'cat file'), 'newer\n');
    assert.equal((await backUp()).inventory?.lost, undefined);
  });
});
