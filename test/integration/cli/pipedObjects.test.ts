import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { temporaryFolder } from '../../programs/folders';
import { keysContent, writeBackupOfDay } from '../../support/snapshots/inBackupFolder';
import { swarmArchive, tarWith } from '../../support/snapshots/swarm';
import { KEY } from '../../support/snapshots/ucp';
import { CliWorkspace } from './support/cliWorkspace';

const SETTINGS = 'MODE=fast\nDB_PASSWORD=hunter2\n';

describe('Secrets in the output for a script', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let swarm: string;
  before(async () => {
    folder = await temporaryFolder('piped');
    at = new CliWorkspace(folder.path);
    await at.configure({ prod: { system: 'consul', address: 'http://127.0.0.1:1' } });
    const tar = await tarWith([
      { name: '.env', content: SETTINGS },
      { name: 'key.pem', content: KEY },
    ]);
    const bytes = await swarmArchive({
      definitions: [
        { kind: 'config', name: 'c', value: { Spec: { Name: 'c', Data: btoa(SETTINGS) } } },
      ],
      volumes: [{ node: 'n', name: 'v', tar }],
    });
    swarm = (await writeBackupOfDay([at.backupFolder, 'shop'], 1, { format: 'swarm', bytes })).path;
  });
  after(() => folder.remove());

  it('are exact in one file or config, and masked in a folder', async () => {
    for (const path of ['volume/n/v/.env', 'config/c'])
      assert.equal((await at.run(['cat', swarm, path])).out, SETTINGS);
    const { out } = await at.run(['cat', swarm, '--all']);
    assert.equal(out.match(/^MODE=fast\nDB_PASSWORD=\*{8}$/gm)?.length, 2);
    assert.doesNotMatch(out, /hunter2|bm8ga2V5/);
  });

  it('include the private key of a file only on request, and never a damaged key', async () => {
    const cat = ['cat', swarm, 'volume/n/v/key.pem'];
    const { code, out, err } = await at.run(cat);
    assert.deepEqual([code, out], [3, '']);
    assert.match(err, /add --show-secrets/);
    assert.equal((await at.run([...cat, '--show-secrets'])).out, KEY);
  });

  it('are masked in a history, which exits with 4 if it lacks a backup', async () => {
    const write = async (day: number, url: string) =>
      writeBackupOfDay([at.backupFolder, 'prod'], day, await keysContent({ url }));
    const first = await write(1, 'pg://app:hunter2@db1');
    await write(2, 'pg://app:hunter3@db2');
    const history = ['history', 'prod', 'kv/url', '--patch'];
    const { code, out, err } = await at.run(history);
    assert.equal(code, 0, err);
    assert.match(out, /^\+pg:\/\/app:\*{8}@db2\n\+\(the masked secrets differ too\)$/m);
    assert.doesNotMatch(out, /hunter/);
    await writeFile(first.path, 'damaged');
    assert.equal((await at.run(history)).code, 4);
  });
});
