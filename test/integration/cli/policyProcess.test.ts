import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { outputSchemas } from './support/outputSchemas';
import { CliWorkspace } from './support/cliWorkspace';

const pruned = z.object({
  prunes: z.tuple([
    z.object({
      plan: z.object({ items: z.array(z.object({ id: z.string(), keep: z.boolean() })) }),
      removed: z.array(z.object({ id: z.string() })).optional(),
    }),
  ]),
});

const LONG = { every: '30d' };

describe('The policy commands as a process', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => {
    consul = await sharedConsul();
    folder = await temporaryFolder('cli-policy');
  });
  after(() => folder.remove());

  it('apply keepManual after each backup, without an agent', async () => {
    const at = new CliWorkspace(join(folder.path, 'manual'));
    await at.configure({
      prod: { system: 'consul', address: consul.address, policy: { keepManual: 1 } },
    });
    const first = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest;
    await at.run(['manage', 'pin', first.id]);
    assert.match((await at.run(['backup', 'prod', '--dry-run'])).err, /deletes older backups/);
    assert.doesNotMatch((await at.run(['backup', 'prod'])).err, /Deleted/);
    assert.match((await at.run(['backup', '--all'])).err, /Deleted 1 backup of cluster "prod"/);
    assert.equal((await at.backupFolderFiles()).length, 4);
    assert.equal((await at.run(['verify', first.id])).code, 0);
    const status = await at.run(['status']);
    assert.equal(status.code, 0, status.out + status.err);
  });

  it('pin, prune and verify what is due, with the right exit codes', async () => {
    const at = new CliWorkspace(join(folder.path, 'one'));
    at.usesProcesses = true;
    const policy = { manualCount: 1, verify: { every: '1s' } };
    await at.configure({ prod: { system: 'consul', address: consul.address, policy } });
    const ids: string[] = [];
    for (let n = 0; n < 3; n++) {
      ids.push(outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup.manifest.id);
    }
    const [oldest = '', middle = ''] = ids;
    assert.equal((await at.run(['manage', 'pin', oldest])).code, 0);

    const dry = pruned.parse(await at.json(['prune', 'prod', '--dry-run'])).prunes[0];
    assert.deepEqual(
      dry.plan.items.flatMap(({ id, keep }) => (keep ? [] : [id])),
      [middle],
    );
    const unasked = await at.run(['prune', 'prod']);
    assert.equal(unasked.code, 2, 'nobody is there to be asked');
    assert.equal((await at.backupFolderFiles()).length, 6);

    const done = pruned.parse(await at.json(['prune', 'prod', '--yes'])).prunes[0];
    assert.deepEqual(
      done.removed?.map(({ id }) => id),
      [middle],
    );
    assert.equal((await at.backupFolderFiles()).length, 4);
    assert.equal((await at.run(['manage', 'unpin', oldest])).code, 0);
    const again = pruned.parse(await at.json(['prune', 'prod', '--yes'])).prunes[0];
    assert.deepEqual(
      again.removed?.map(({ id }) => id),
      [oldest],
    );

    // The policy's interval has to pass after the last backup.
    await sleep(1000);
    const due = await at.run(['verify', 'prod', '--due']);
    assert.equal(due.code, 0, due.err);
    await at.configure({
      prod: { system: 'consul', address: consul.address, policy: { ...policy, verify: LONG } },
    });
    const none = await at.run(['verify', 'prod', '--due']);
    assert.deepEqual([none.code, /No backups are due/.test(none.err)], [0, true], none.err);
    const { activities } = outputSchemas.activities.parse(await at.json(['manage', 'activities']));
    const kinds = activities.map(({ kind, state }) => `${kind} ${state}`);
    assert.equal(kinds.filter((kind) => kind === 'prune done').length, 2);
    assert.equal(kinds.filter((kind) => kind === 'verify done').length, 1, 'what was due, once');
  });
});
