import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import type { RestoreChoices } from '../../../../src/core/model/model';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { gzipPiece } from '../../../../src/archives/tar/gzipPiece';
import { membersOf } from '../../../support/snapshots/swarmDamage';
import { isClusterBackupError } from '../../../../src/core/errors';
import { swarmArchive, tarWith } from '../../../support/snapshots/swarm';
import { hasHelper } from '../../../support/swarm/engineApi';
import { actions, changeOf, SwarmFixture, wipeEngine } from '../support/swarmFixture';
import { inVolume, expectError } from '../support/adapterFixture';

const sumOf = (engine: RunningEngine, volume: string): Promise<string> =>
  inVolume(engine, volume, 'find . -type f | sort | xargs sha256sum');

describe('Docker Swarm: a restore with faults', function () {
  this.timeout(300_000);
  let source: RunningEngine;
  let target: RunningEngine;
  let site: SwarmFixture;
  let backup: SourceRef & { kind: 'backup' };
  const sums = new Map<string, string>();

  before(async () => {
    site = await SwarmFixture.make();
    [source, target] = await Promise.all([
      startEngine({ hostname: 'alpha' }),
      startEngine({ hostname: 'alpha' }),
    ]);
    for (const engine of [source, target]) {
      await engine.importBusybox('shell:1');
      await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    }
    await source.docker('network', 'create', '-d', 'overlay', '--subnet', '10.88.0.0/24', 'net');
    // Faults are injected during the second volume, which is large enough for that.
    for (const [name, size] of Object.entries({ v1: 1, v2: 24, v3: 1 })) {
      const fill = `head -c ${size}M /dev/urandom > big; echo x > last`;
      await inVolume(source, name, fill);
      sums.set(name, await sumOf(source, name));
    }
    await source.docker(
      'service',
      'create',
      '--quiet',
      '--detach',
      '--name',
      'web',
      '--network',
      'net',
      '--mount',
      'type=volume,source=v2,target=/v',
      'shell:1',
      'sleep',
      '100000',
    );
    backup = (await site.backUp(source)) as typeof backup;
  });
  after(async () => {
    await source.stop();
    await target.stop();
    await site.remove();
  });
  beforeEach(async () => {
    if (target.pid() === undefined) await target.startDaemon();
    await wipeEngine(target);
  });

  const volumes = async () =>
    (await target.docker('volume', 'ls', '-q')).split('\n').filter((name) => name !== '');
  /** Nothing of ours is left on the engine. */
  const isClean = async () => {
    assert.equal(await target.docker('ps', '-aq', '--filter', 'label=cluster-backup.run'), '');
    const images = (await target.docker('images', '-aq')).split('\n').filter((id) => id !== '');
    assert.equal(images.length, 1);
  };
  const completes = async (choices: RestoreChoices = {}) => {
    const results = await site.restore(backup, target, { choices });
    assert.deepEqual(
      results.filter(({ result }) => result === 'failed' || result === 'notReached'),
      [],
    );
    for (const name of ['v1', 'v2', 'v3']) {
      assert.equal(await sumOf(target, name), sums.get(name), name);
    }
    const plan = await site.plan(backup, target);
    assert.deepEqual(
      actions(plan).filter((line) => !line.endsWith(' leave')),
      [],
    );
    await isClean();
    return results;
  };

  it('deletes a half-restored volume when it is cancelled, and the next run does the rest', async () => {
    const control = new AbortController();
    const plan = await site.plan(backup, target);
    const running = site.runPlan(backup, target, plan, { signal: control.signal });
    const half = async () => {
      if (!(await hasHelper(target.socket, 'v2'))) return undefined;
      control.abort();
      return true;
    };
    const [error] = await Promise.all([
      expectError(running, 'core.cancelled'),
      waitFor('a container at the second volume', half, { timeoutMs: 60_000, everyMs: 1 }),
    ]);
    assert.match(error.message, /Done before: .*volume\/alpha\/v1/);
    assert.deepEqual(await volumes(), ['v1']);
    await isClean();
    const results = await completes();
    assert.equal(results.find(({ id }) => id === 'volume/alpha/v1')?.result, 'left');
    assert.equal(results.find(({ id }) => id === 'volume/alpha/v2')?.result, 'done');
  });

  it('treats the files of a killed run as a conflict, and completes it with "replace"', async () => {
    const child = spawn(process.execPath, [
      join(__dirname, 'restoreChild.js'),
      site.folder,
      target.host,
      backup.backupFolder,
      backup.id,
    ]);
    child.stdout.resume();
    const ended = once(child, 'exit');
    await waitFor(
      'a container at the second volume',
      async () => (await hasHelper(target.socket, 'v2')) || undefined,
      { timeoutMs: 60_000, everyMs: 1 },
    );
    child.kill('SIGKILL');
    await ended;
    assert.ok((await volumes()).includes('v2'));
    await inVolume(target, 'v2', 'echo newer > work');
    const plan = await waitFor(
      'the lock of the killed one to be free',
      () => site.plan(backup, target).catch(() => undefined),
      { timeoutMs: 60_000 },
    );
    assert.equal(changeOf(plan, 'volume/alpha/v2').action, 'conflict');
    assert.equal(changeOf(plan, 'service/web').code, 'halfRestored');
    await completes({ conflict: 'replace' });
  });

  it('reports what was done if the engine is lost, and the next run completes it', async () => {
    const plan = await site.plan(backup, target);
    const running = site.runPlan(backup, target, plan).then(
      () => assert.fail('it went well'),
      (error: unknown) => error,
    );
    await waitFor(
      'a container at the second volume',
      async () => (await hasHelper(target.socket, 'v2')) || undefined,
      { timeoutMs: 60_000, everyMs: 1 },
    );
    await target.kill();
    const error = await running;
    assert.ok(isClusterBackupError(error), String(error));
    assert.equal(error.code, 'core.restoreIncomplete', error.message);
    const become = new Map(error.changes?.map(({ id, result }) => [id, result]));
    assert.equal(become.get('volume/alpha/v1'), 'done');
    assert.equal(become.get('volume/alpha/v2'), 'failed');
    assert.notEqual(become.get('service/web'), 'done');
    await target.startDaemon();
    await completes({ conflict: 'replace' });
  });

  it('does nothing if the subnet of a network was taken after the plan was made', async () => {
    const plan = await site.plan(backup, target);
    await target.docker('network', 'create', '-d', 'overlay', '--subnet', '10.88.0.0/16', 'wide');
    const error = await expectError(site.runPlan(backup, target, plan), 'core.planChanged');
    assert.match(error.message, /network\/net/);
    assert.deepEqual(await volumes(), []);
    const again = await site.plan(backup, target);
    assert.equal(changeOf(again, 'service/web').code, 'dependencyMissing');
  });

  it('deletes a network that got no addresses, and reports the dependent service as not reached', async () => {
    // Takes the name after the adapter's last plan, while everything else is blocked.
    const plan = await site.plan(backup, target);
    let isTaken = false;
    const progress = ({ phase }: { phase: string }) => {
      if (isTaken || !phase.startsWith('Restoring')) return;
      isTaken = true;
      const args = ['network', 'create', '-d', 'overlay', '--subnet', '10.88.0.0/16', 'wide'];
      execFileSync(target.cli, ['--host', target.host, ...args]);
    };
    const error = await expectError(
      site.runPlan(backup, target, plan, { progress }),
      'core.restoreIncomplete',
    );
    const become = new Map(error.changes?.map((one) => [one.id, one]));
    assert.equal(become.get('network/net')?.result, 'failed', JSON.stringify([...become]));
    assert.match(become.get('network/net')?.message ?? '', /no addresses/);
    assert.equal(become.get('service/web')?.result, 'notReached');
    assert.equal(become.get('volume/alpha/v1')?.result, 'done');
    const names = await target.docker('network', 'ls', '--format', '{{.Name}}');
    assert.ok(!/^net$/m.test(names), names);
    await target.docker('network', 'rm', 'wide');
    await completes();
  });

  it('refuses a backup with unsafe files, and sends nothing of it to the engine', async () => {
    const cases = {
      'snapshot.escapes': [
        { name: './', type: 'directory' as const },
        { name: './link', type: 'symlink' as const, linkname: '/etc' },
        { name: './link/passwd', content: 'evil' },
      ],
      up: [{ name: '../../evil', content: 'evil' }],
      device: [{ name: './disk', type: 'block-device' as const, devmajor: 8, devminor: 0 }],
    };
    for (const [name, entries] of Object.entries(cases)) {
      const bytes = await swarmArchive({
        definitions: [
          {
            kind: 'volume',
            name: 'evil',
            node: 'alpha',
            value: { Name: 'evil', Driver: 'local', Labels: null, Options: null, Scope: 'local' },
          },
        ],
        volumes: [{ node: 'alpha', name: 'evil', tar: await tarWith(entries) }],
      });
      const path = join(
        site.folder,
        `${createHash('sha256').update(name).digest('hex')}.swarm.tar`,
      );
      await writeFile(path, bytes);
      const ref: SourceRef = { kind: 'file', path };
      const plan = await site.plan(ref, target);
      assert.equal(plan.possible, false, name);
      assert.equal(changeOf(plan, 'volume/alpha/evil').code, 'unsafeContent', name);
      await expectError(site.runPlan(ref, target, plan), 'core.notRestorable');
      assert.deepEqual(await volumes(), []);
    }
  });

  describe('of a backup that changes in the backup folder', () => {
    let file: string;
    let bytes: Buffer;

    before(async () => {
      ({ path: file } = (await site.open(backup)).backup ?? { path: '' });
      bytes = await readFile(file);
    });
    afterEach(() => writeFile(file, bytes));

    /** Changes a byte in the middle of the second volume, in a piece that is still valid on its own. */
    const damage = async (): Promise<void> => {
      const changed = Buffer.from(bytes);
      const piece = membersOf(changed).find(({ name }) => name.includes('/v2/tar.000012'));
      assert.ok(piece);
      const plain = gunzipSync(piece.content);
      plain.writeUInt8(plain.readUInt8(512 << 10) ^ 1, 512 << 10);
      // Random bytes are stored at level 0, so the size stays the same.
      Buffer.concat(await gzipPiece(plain, false)).copy(piece.content);
      await writeFile(file, changed);
    };

    it('names the damaged volume, not only the checksum of the file', async () => {
      await damage();
      const [item] = (await site.plan(backup, target)).items;
      assert.equal(item?.code, 'snapshot.badChecksum');
      assert.match(item.detail ?? '', /^volumes\/alpha\/v2 does not match/);
    });

    it('keeps no volume whose content changed after it was verified', async () => {
      const only = ['v1', 'v2'].map((name) => ({ kind: 'volume', name }));
      const plan = await site.plan(backup, target, { choices: { only } });
      await damage();
      await assert.rejects(site.runPlan(backup, target, plan), (error) => {
        assert.ok(isClusterBackupError(error));
        assert.equal(error.code, 'core.restoreIncomplete');
        assert.match(error.message, /v2 \(The content of .* has changed since it was verified/);
        return true;
      });
      assert.deepEqual(await volumes(), ['v1']);
    });
  });

  it('does nothing if the file was replaced with another intact backup after the plan', async () => {
    const path = join(site.folder, 'exchanged.swarm.tar');
    const write = async (Data: string): Promise<void> => {
      const value = { ID: 'c1', Spec: { Name: 'c', Labels: {}, Data } };
      const definitions = [{ kind: 'config' as const, name: 'c', value }];
      await writeFile(path, await swarmArchive({ volumes: [], definitions }));
    };
    await write('YQ==');
    const plan = await site.plan({ kind: 'file', path }, target);
    assert.equal(plan.possible, true);
    await write('Yg==');
    await expectError(site.runPlan({ kind: 'file', path }, target, plan), 'core.planChanged');
    assert.equal(await target.docker('config', 'ls', '-q'), '');
  });

  it('refuses a damaged backup with a single blocker', async () => {
    const bytes = await swarmArchive({
      volumes: [],
      definitions: [
        {
          kind: 'config',
          name: 'c',
          value: { ID: 'c1', Spec: { Name: 'c', Labels: {}, Data: 'YQ==' } },
        },
      ],
    });
    const at = bytes.indexOf('"YQ=="');
    assert.ok(at > 0);
    bytes.write('"Yg=="', at);
    const path = join(site.folder, 'damaged.swarm.tar');
    await writeFile(path, bytes);
    const plan = await site.plan({ kind: 'file', path }, target);
    assert.deepEqual(
      plan.items.map(({ severity, code }) => `${severity} ${code}`),
      ['blocker snapshot.badChecksum'],
    );
  });
});
