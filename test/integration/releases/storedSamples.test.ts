import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { manifestSchema } from '../../../src/core/model/manifest';
import { findNeededData } from '../../../src/core/operations/prune/neededData';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { ensureRestic } from '../../programs/storage/restic';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { SAMPLES, SAMPLE_SECRETS, type Sample, NEWEST_RELEASED_VERSION } from './samples';

const backupSchema = z.object({ manifest: manifestSchema });
const listSchema = z.object({ backups: z.array(backupSchema) });
const showSchema = z.object({ backup: backupSchema });
const activitiesSchema = z.object({ activities: z.array(z.unknown()) });
const listingSchema = z.object({ entries: z.array(z.object({ things: z.number().default(1) })) });

/** Unpacks a sample, and returns the command line with the sample's configuration and activity log. */
async function unpack({ name }: Sample, folder: string): Promise<CliWorkspace> {
  const archive = join(repositoryRoot, 'test/support/stored/releases', `${name}.tar.xz`);
  await run('tar', ['-xf', archive, '-C', folder]);
  const state = join(folder, 'state', 'cluster-backup');
  if (existsSync(state)) await rename(state, join(folder, 'home'));
  const CLUSTER_BACKUP_CONFIG = join(folder, 'cluster-backup.jsonc');
  return new CliWorkspace(folder, { ...SAMPLE_SECRETS, CLUSTER_BACKUP_CONFIG });
}

describe('The stored samples', () => {
  it('have a backup of each released format version', () => {
    const clusters = SAMPLES.flatMap((sample) => Object.values(sample.clusters));
    assert.deepEqual(
      new Set(clusters.map(({ version }) => version)),
      new Set(Array.from({ length: NEWEST_RELEASED_VERSION }, (_, index) => index + 1)),
    );
  });
});

for (const sample of SAMPLES) {
  describe(`The sample of release ${sample.name}`, () => {
    let folder: Awaited<ReturnType<typeof temporaryFolder>>;
    let cli: CliWorkspace;

    before(async () => {
      await ensureRestic();
      folder = await temporaryFolder('release');
      cli = await unpack(sample, folder.path);
      // For two seconds after it was unpacked, an imported file counts as still being written.
      await sleep(2100);
    });
    after(() => folder.remove());

    async function assertIntact(id: string, options: string[]): Promise<void> {
      const startedAt = new Date().toISOString();
      await cli.json(['verify', id, ...options]);
      const { verification } = showSchema.parse(await cli.json(['show', id])).backup.manifest;
      assert.equal(verification?.result, 'ok', id);
      assert.ok(verification.at >= startedAt, id);
      assert.deepEqual([verification.of, verification.notUnderstood], [undefined, undefined], id);
    }

    async function countObjects(id: string, options: string[]): Promise<number> {
      const { entries } = listingSchema.parse(await cli.json(['ls', id, ...options]));
      return entries.reduce((sum, { things }) => sum + things, 0);
    }

    it('has its activity log', async () => {
      const { activities } = activitiesSchema.parse(
        await cli.json(['manage', 'activities', '--limit=100']),
      );
      assert.equal(activities.length, sample.activities);
    });

    for (const [name, expected] of Object.entries(sample.clusters)) {
      it(`has manifests of "${name}" that a pin leaves as they are, and that pruning understands`, async () => {
        const clock = { now: () => new Date() };
        const backupFolder = openBackupFolder({ folder: cli.backupFolder, clock });
        const read = async () => (await backupFolder.list(name)).map(({ manifest }) => manifest);
        const manifests = await read();
        for (const { id } of manifests)
          await backupFolder.update(id, (manifest) => ({ ...manifest, pin: true }));
        assert.deepEqual(
          await read(),
          manifests.map((manifest) => ({ ...manifest, pin: true })),
        );
        const lacks = manifests.flatMap(({ inventory }) => inventory?.lacking ?? []);
        assert.equal(
          lacks.filter(({ cause }) => cause === 'dumpOnly').length,
          expected.hasOnlyDump ? expected.backups : 0,
        );
        // A sample may have only some backups of its folder.
        const { knownIds } = backupFolder.records;
        const vanished = await knownIds.vanished(name, await backupFolder.list(name));
        await knownIds.acknowledge(
          name,
          vanished.map(({ id }) => id),
        );
        const needed = await findNeededData(backupFolder, name);
        if (typeof needed === 'string') assert.fail(needed);
        assert.equal(
          needed.size > 0,
          manifests.some(({ incremental }) => incremental),
        );
      });

      it(`has intact backups of "${name}", with their objects and values`, async () => {
        const listed = await cli.run(['list', name, '--json']);
        assert.equal(listed.code, expected.hasPlatform ? 4 : 0, listed.err);
        const { backups } = listSchema.parse(JSON.parse(listed.out));
        const ids = backups.map(({ manifest }) => manifest.id);
        assert.deepEqual(
          backups.map(({ manifest }) => manifest.version),
          Array<number>(expected.backups).fill(expected.version),
        );
        for (const id of ids) {
          const isPrevious = expected.changedPassphrase === true && id === ids.at(-1);
          const options = isPrevious ? ['--passphrase-env=PREVIOUS_PASSPHRASE'] : [];
          await assertIntact(id, options);
          if (expected.objects !== 'sealed')
            assert.equal(await countObjects(id, options), expected.objects, id);
        }
        for (const [path, value] of Object.entries(expected.values ?? {})) {
          const { out, err } = await cli.run(['cat', ids[0] ?? '', path, '--show-secrets']);
          assert.match(out, value, `${path}: ${err}`);
        }
      });
    }
  });
}
