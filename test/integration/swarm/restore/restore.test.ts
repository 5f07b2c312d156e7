import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { runInNode } from '../../../programs/docker/labNode';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import { stopsOf } from '../../../../src/core/model/changeGuards';
import type { CachedReads } from '../../../../src/core/model/plan';
import {
  differingPaths,
  nameMapOf,
  portable,
} from '../../../../src/systems/docker/objects/portable';
import { readDefinitions } from '../../../support/swarm/engineApi';
import { actions, changeOf, SwarmFixture, wipeEngine } from '../support/swarmFixture';
import { createService, inVolume, expectError } from '../support/adapterFixture';

const STACK = 'com.docker.stack.namespace=shop';
const payloads = { 'secret/shop_key': Buffer.from('hush, a secret').toString('base64') };

/** Lists a volume's files with all attributes that an engine preserves. */
async function listing(engine: RunningEngine, volume: string): Promise<string> {
  const path = (await engine.docker('volume', 'inspect', '-f', '{{.Mountpoint}}', volume)).trim();
  return runInNode(
    engine.node,
    'sh',
    '-c',
    // Omits the size of folders, which depends on the file system.
    `cd ${path}; { find . -type d -printf '%p|%y|%m|%U:%G|%Ts\\n'; find . ! -type d -printf '%p|%y|%m|%U:%G|%s|%Ts|%l|%n\\n'; } | sort
     find . -type f -exec sha256sum {} + | sort; getcap -r . | sort`,
  );
}

describe('Docker Swarm: a restore @repeatable', function () {
  this.timeout(300_000);
  let source: RunningEngine;
  let target: RunningEngine;
  let site: SwarmFixture;
  let backup: SourceRef;

  before(async () => {
    site = await SwarmFixture.make();
    [source, target] = await Promise.all([
      startEngine({ hostname: 'alpha' }),
      startEngine({ hostname: 'beta' }),
    ]);
    await Promise.all([source.importBusybox('shell:1'), target.importBusybox('shell:1')]);
    await source.docker('swarm', 'init', '--advertise-addr', source.address);
    await source.docker('node', 'update', '--label-add', 'zone=a', 'alpha');
    await source.docker(
      'network',
      'create',
      '-d',
      'overlay',
      '--subnet',
      '10.77.0.0/24',
      '--label',
      STACK,
      '--opt',
      'encrypted',
      '--attachable',
      'shop_net',
    );
    const file = join(source.folder, 'site.conf');
    await writeFile(file, 'listen 80;\n');
    await source.docker('config', 'create', '--label', STACK, 'shop_site', file);
    await writeFile(file, 'hush, a secret');
    await source.docker('secret', 'create', '--label', STACK, 'shop_key', file);
    await source.docker('volume', 'create', '--label', STACK, 'shop_data');
    await source.docker('volume', 'create', 'lonely');
    await inVolume(
      source,
      'shop_data',
      `echo hello > plain; chown 1234:4321 plain; chmod 640 plain; mkdir -p deep/er; chown 7:8 deep
       ln -s ../plain deep/link; ln -s ../../etc/passwd out; ln -s /abs abs; ln plain hard; mkfifo pipe
       echo x > 'odd name ü'; echo s > suid; chmod 6755 suid; ln suid suid2
       dd if=/dev/urandom of=big bs=1M count=9 2>/dev/null; dd if=/dev/zero of=sparse bs=1 count=1 seek=5000000 2>/dev/null
       mkdir empty; chmod 1777 empty; l=$(printf 'x%.0s' $(seq 120)); mkdir $l; echo l > $l/$l; ln $l/$l longlink
       touch -d '2001-02-03 04:05:06' deep/er plain; chown 33:44 .; chmod 2750 .; touch -d '2003-03-03 03:03:03' .`,
    );
    await inVolume(source, 'lonely', 'echo alone > file');
    await createService(source, 'shop_web', [
      '--replicas',
      '2',
      '--label',
      STACK,
      '--network',
      'shop_net',
      '--env',
      'A=b',
      '--config',
      'shop_site',
      '--secret',
      'shop_key',
      '--limit-memory',
      '32m',
      '--mount',
      'type=volume,source=shop_data,target=/data',
      '--publish',
      '8080:80',
      '--constraint',
      'node.labels.zone == a',
      '--restart-max-attempts',
      '3',
      '--update-delay',
      '7s',
      '--stop-grace-period',
      '1s',
    ]);
    backup = await site.backUp(source);
  });
  after(async () => {
    await source.stop();
    await target.stop();
    await site.remove();
  });

  it('plans no changes on the cluster that was backed up', async () => {
    const plan = await site.plan(backup, source);
    assert.deepEqual([...new Set(actions(plan).map((line) => line.split(' ')[1]))], ['leave']);
    assert.equal(plan.possible, false);
  });

  it('offers to create a swarm on an engine without one, and is blocked until it has an address', async () => {
    const plan = await site.plan(backup, target);
    assert.equal(plan.possible, false);
    const item = plan.items.find(({ code }) => code === 'swarm.notInSwarm');
    assert.equal(item?.severity, 'blocker');
    assert.equal(item.questions?.[0]?.answer, 'initSwarm');
    assert.equal(changeOf(plan, 'secret/shop_key').code, 'payloadMissing');
    assert.equal(changeOf(plan, 'service/shop_web').code, 'dependencyMissing');
    await expectError(site.runPlan(backup, target, plan), 'core.notRestorable');
  });

  it('restores all specs and files exactly onto a second, empty engine', async () => {
    const given = { payloads, choices: { answers: { initSwarm: target.address } } };
    const phases = new Set<string>();
    const results = await site.restore(backup, target, {
      ...given,
      progress: ({ phase }) => phases.add(phase),
    });
    const failed = results.filter(({ result }) => result !== 'done' && result !== 'left');
    assert.deepEqual(failed, []);
    assert.match(
      results.find(({ id }) => id === 'service/shop_web')?.message ?? '',
      /2 of 2 tasks run/,
    );
    assert.ok(
      [...phases].some((phase) => /of 1 running/.test(phase)),
      [...phases].join(),
    );

    const [before, after] = await Promise.all([
      readDefinitions(source.socket, 'alpha'),
      readDefinitions(target.socket, 'beta'),
    ]);
    const was = nameMapOf(before);
    const is = nameMapOf(after);
    let compared = 0;
    for (const one of before) {
      if (one.kind === 'node' || one.kind === 'volume') continue;
      const other = after.find(({ id }) => id === one.id);
      assert.ok(other, one.id);
      assert.deepEqual(differingPaths(portable(one, was), portable(other, is)), [], one.id);
      compared++;
    }
    assert.ok(compared >= 5, String(compared));
    for (const volume of ['shop_data', 'lonely']) {
      assert.equal(await listing(target, volume), await listing(source, volume));
    }
    assert.match(await listing(target, 'shop_data'), /^\.\|d\|2750\|33:44/m);
    const labels = await target.docker('volume', 'inspect', '-f', '{{json .Labels}}', 'shop_data');
    const { 'cluster-backup.restored': mark, ...own } = JSON.parse(labels) as Record<
      string,
      string
    >;
    assert.deepEqual(own, { 'com.docker.stack.namespace': 'shop' });
    assert.match(mark ?? '', /^[0-9a-f-]{36}$/);
    const container = (await target.docker('ps', '-q')).split('\n')[0] ?? '';
    assert.equal(
      await target.docker('exec', container, 'cat', '/run/secrets/shop_key'),
      'hush, a secret',
    );
    assert.ok(!site.log.all.join('\n').includes(payloads['secret/shop_key']));
    assert.equal(await target.docker('ps', '-aq', '--filter', 'status=created'), '');
    assert.deepEqual(
      (await target.docker('images', '-aq')).split('\n').filter((line) => line !== '').length,
      1,
    );
  });

  it('has nothing left to do the second time', async () => {
    const plan = await site.plan(backup, target, { payloads });
    assert.deepEqual(
      actions(plan).filter((line) => !line.endsWith(' leave')),
      [],
    );
  });

  it('can be limited to one stack, and can rename objects that already exist', async () => {
    const choices = {
      only: [{ kind: 'stack', name: 'shop' }],
      conflict: 'rename' as const,
      rename: { 'config/shop_site': 'other_site' },
    };
    const plan = await site.plan(backup, target, { choices, payloads });
    assert.ok(!actions(plan).some((line) => line.startsWith('volume/alpha/lonely')));
    assert.equal(changeOf(plan, 'config/shop_site').target, 'other_site');
    // The service then uses another config, so it differs from the existing one, which has taken its port.
    assert.equal(changeOf(plan, 'service/shop_web').code, 'portTaken');
  });

  describe('of objects that exist and differ', () => {
    before(async () => {
      await target.docker('service', 'update', '--detach', '--env-add', 'A=other', 'shop_web');
      await target.docker('volume', 'rm', 'lonely');
      await inVolume(target, 'lonely', 'echo more > file; echo mine > mine');
    });

    it('marks them as conflicts, with their differences', async () => {
      const plan = await site.plan(backup, target, { payloads });
      assert.equal(changeOf(plan, 'service/shop_web').action, 'conflict');
      assert.deepEqual(changeOf(plan, 'service/shop_web').differences, [
        'TaskTemplate.ContainerSpec.Env',
      ]);
      assert.equal(changeOf(plan, 'volume/alpha/lonely').action, 'conflict');
      assert.deepEqual(changeOf(plan, 'volume/alpha/lonely').differences, ['content']);
    });

    it('plans to stop a volume’s container, or on request writes while it runs and keeps files that are not in the backup', async () => {
      const holder = (
        await target.docker('run', '-d', '-v', 'lonely:/v', 'shell:1', 'sleep', '100000')
      ).trim();
      try {
        const only = [{ kind: 'volume', name: 'lonely' }];
        const choices = { only, conflict: 'replace' as const };
        const plan = await site.plan(backup, target, { choices });
        const change = changeOf(plan, 'volume/alpha/lonely');
        assert.deepEqual([change.code, stopsOf(change).stopsContainers?.length], [undefined, 1]);
        assert.equal(await target.docker('exec', holder, 'cat', '/v/file'), 'more\n');
        const accepted = { choices: { ...choices, accept: ['volumeInUse'] } };
        await site.restore(backup, target, accepted);
        assert.equal(await target.docker('exec', holder, 'cat', '/v/file'), 'alone\n');
        assert.equal(await target.docker('exec', holder, 'cat', '/v/mine'), 'mine\n');
      } finally {
        await target.docker('rm', '-f', holder);
      }
    });

    it('replaces a volume completely, after a safety backup', async () => {
      const choices = { conflict: 'replace' as const };
      const given = { choices, payloads, safetyBackup: true };
      const plan = await site.plan(backup, target, given);
      assert.equal(changeOf(plan, 'volume/alpha/lonely').destructive, true);
      const { safetyBackup, changes = [] } = await site.runPlan(backup, target, plan, given);
      assert.deepEqual(
        changes.filter(({ result }) => result === 'failed'),
        [],
      );
      assert.equal(await listing(target, 'lonely'), await listing(source, 'lonely'));
      const spec = await target.docker('service', 'inspect', 'shop_web');
      assert.match(spec, /"A=b"/);
      // The safety backup restores the previous state.
      const safety: SourceRef = {
        ...(backup as { kind: 'backup'; backupFolder: string; id: string }),
        id: safetyBackup ?? '',
      };
      await site.restore(safety, target, {
        choices: { only: [{ kind: 'volume', name: 'lonely' }], conflict: 'replace' },
      });
      assert.match(await inVolume(target, 'lonely', 'cat mine'), /mine/);
    });

    it('reads a volume once for consecutive plans, and again before it changes anything', async () => {
      await target.docker('volume', 'rm', 'lonely');
      const only = [{ kind: 'volume', name: 'lonely' }];
      await site.restore(backup, target, { choices: { only } });
      await rm(join(site.state, 'swarm-restores'), { recursive: true });
      const choices = { only, conflict: 'replace' as const };
      const first = await site.plan(backup, target, { choices });
      assert.equal(changeOf(first, 'volume/alpha/lonely').action, 'leave');
      assert.equal(Object.keys(first.cachedReads ?? {}).length, 1);
      await inVolume(target, 'lonely', 'echo other > file');
      const known = await site.plan(backup, target, { choices, known: first });
      assert.equal(changeOf(known, 'volume/alpha/lonely').action, 'leave');
      const anew = await site.plan(backup, target, { choices });
      assert.equal(changeOf(anew, 'volume/alpha/lonely').action, 'update');
      const old = Object.entries(first.cachedReads ?? {}).map(([key, look]) => [
        key,
        { ...look, at: 0 },
      ]);
      const late = { ...first, cachedReads: Object.fromEntries(old) as CachedReads };
      const again = await site.plan(backup, target, { choices, known: late });
      assert.equal(changeOf(again, 'volume/alpha/lonely').action, 'update');
      // When restoring under a new name, the volume with the old name is not inspected.
      const rename = { 'volume/alpha/lonely': 'elsewhere' };
      const beside = await site.plan(backup, target, { choices: { only, rename } });
      assert.deepEqual(
        [changeOf(beside, 'volume/alpha/lonely').target, beside.cachedReads],
        ['elsewhere', {}],
      );
    });

    it('stops if the cluster changed after the plan was made', async () => {
      const choices = { conflict: 'replace' as const, only: [{ kind: 'volume', name: 'lonely' }] };
      const plan = await site.plan(backup, target, { choices });
      await target.docker('volume', 'rm', 'lonely');
      await expectError(site.runPlan(backup, target, plan), 'core.planChanged');
    });
  });

  describe('onto a cluster that lacks something', () => {
    beforeEach(async () => {
      await wipeEngine(target);
    });

    it('reports a missing image, and creates the service anyway if that is accepted', async () => {
      const bare = await site.backUp(source, { parts: ['definitions', 'volumes'] });
      await target.docker('rmi', '-f', 'shell:1');
      try {
        const plan = await site.plan(bare, target, { payloads });
        assert.equal(changeOf(plan, 'service/shop_web').code, 'imageMissing');
        const choices = { accept: ['imageMissing'] };
        const results = await site.restore(bare, target, { choices, payloads });
        assert.equal(results.find(({ id }) => id === 'service/shop_web')?.result, 'done');
      } finally {
        await target.importBusybox('shell:1');
      }
    });

    it('replaces a config with one named after its content, and points the services to it', async () => {
      const file = join(target.folder, 'other.conf');
      await writeFile(file, 'listen 81;\n');
      await target.docker('config', 'create', 'shop_site', file);
      const given = { choices: { conflict: 'replace' as const }, payloads };
      const plan = await site.plan(backup, target, given);
      const { action, target: name = '' } = changeOf(plan, 'config/shop_site');
      assert.equal(action, 'create');
      assert.match(name, /^shop_site-[0-9a-f]{8}$/);
      await site.restore(backup, target, given);
      const service = await target.docker('service', 'inspect', 'shop_web');
      assert.match(service, new RegExp(`"ConfigName": "${name}"`));
      assert.equal(
        await target.docker('config', 'inspect', '-f', '{{printf "%s" .Spec.Data}}', 'shop_site'),
        'listen 81;\n\n',
      );
      const again = await site.plan(backup, target, given);
      assert.equal(changeOf(again, 'config/shop_site').action, 'leave');
      assert.equal(changeOf(again, 'service/shop_web').action, 'leave');
    });

    it('restores a volume under another name, beside the existing one', async () => {
      await target.docker('volume', 'create', 'lonely');
      await inVolume(target, 'lonely', 'echo mine > file');
      const choices = { only: [{ kind: 'volume', name: 'lonely' }], conflict: 'rename' as const };
      await site.restore(backup, target, { choices });
      assert.equal(await inVolume(target, 'lonely-restored', 'cat file'), 'alone\n');
      assert.equal(await inVolume(target, 'lonely', 'cat file'), 'mine\n');
      const again = await site.plan(backup, target, { choices });
      assert.equal(changeOf(again, 'volume/alpha/lonely').action, 'leave');
    });

    it('reports a subnet that is in use, even though the engine would accept it', async () => {
      await target.docker('network', 'create', '-d', 'overlay', '--subnet', '10.77.0.0/16', 'wide');
      const only = [{ kind: 'network', name: 'shop_net' }];
      const plan = await site.plan(backup, target, { choices: { only } });
      assert.equal(changeOf(plan, 'network/shop_net').code, 'subnetTaken');
      const accepted = { choices: { only, accept: ['subnetTaken'] } };
      const results = await site.restore(backup, target, accepted);
      assert.deepEqual(
        results.map(({ result }) => result),
        ['done'],
      );
      const again = await site.plan(backup, target, accepted);
      assert.equal(changeOf(again, 'network/shop_net').action, 'leave');
    });
  });
});
