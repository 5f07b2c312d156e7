import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { outputSchemas } from '../integration/cli/support/outputSchemas';
import { temporaryFolder } from '../programs/folders';

interface Subject {
  entry: Record<string, unknown>;
  env?: Record<string, string>;
  stop: () => Promise<unknown>;
  /** Writes lasting objects, and many more that come and go. */
  fill: () => Promise<unknown>;
  /** Lets the cluster delete those that come and go. */
  expire: () => Promise<unknown>;
  /** Deletes the lasting objects. */
  wipe: () => Promise<unknown>;
  /** The options with which a restore brings them back. */
  restoreOptions?: string[];
}

/** Tests that a cluster that has lost the objects with this ID keeps their last backup, and is at risk. */
export function testLostObjects(id: string, start: () => Promise<Subject>): void {
  let cluster: Subject;
  let at: CliWorkspace;
  let full: string;

  async function run(expected: number, ...args: string[]): Promise<string> {
    const { code, out, err } = await at.run(args);
    assert.equal(code, expected, out + err);
    return (out + err).replace(/\s+/g, ' ');
  }
  const backUp = async () =>
    outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest.id;

  /** Whether the backup folder and the location have the last full backup. */
  async function whereIsFull(): Promise<boolean[]> {
    const ending = full.slice(-6).toLowerCase();
    const folders = [at.backupFolder, join(at.folder, 'copies')];
    const listings = await Promise.all(folders.map((folder) => readdir(join(folder, 'prod'))));
    return listings.map((names) => names.some((name) => name.toLowerCase().includes(ending)));
  }

  before(async () => {
    cluster = await start();
    at = new CliWorkspace((await temporaryFolder('lost-objects')).path, cluster.env);
    const fields = { encryption: 'none', copies: ['./copies'], policy: { keepManual: 1 } };
    await at.configure({ prod: { ...cluster.entry, ...fields } });
  });
  after(() => cluster.stop());

  it('raises no alarm for what comes and goes', async () => {
    await cluster.fill();
    await backUp();
    await cluster.expire();
    full = await backUp();
    assert.doesNotMatch(await run(0, 'status', 'prod'), /objects\//);
  });

  it('keeps the last full backup and its copy night after night, and is at risk', async () => {
    await cluster.wipe();
    for (let night = 0; night < 3; night++)
      assert.match(await run(4, 'backup', 'prod'), new RegExp(`${id} .*backup ${full}`));
    await run(0, 'prune', 'prod', '--yes');
    assert.deepEqual(await whereIsFull(), [true, true]);
    assert.match(await run(4, 'status', 'prod'), new RegExp(`cluster-backup restore ${full}`));
  });

  it('does not restore the emptied backup by the name of the cluster', async () => {
    const refusal = await run(3, 'restore', 'prod', '--yes');
    assert.match(refusal, new RegExp(`${id} in backup ${full}`));
  });

  it('is no longer at risk after a restore', async () => {
    await run(0, 'restore', full, '--to', 'prod', '--yes', ...(cluster.restoreOptions ?? []));
    full = await backUp();
    await run(0, 'status', 'prod');
  });

  it('deletes that backup once a loss is acknowledged', async () => {
    await cluster.wipe();
    await run(4, 'backup', 'prod');
    await run(0, 'repair', 'prod', '--acknowledge', id, '--yes');
    await run(0, 'status', 'prod');
    await backUp();
    assert.deepEqual(await whereIsFull(), [false, false]);
  });
}
