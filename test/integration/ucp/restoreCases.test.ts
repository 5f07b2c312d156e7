import assert from 'node:assert/strict';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { type ClusterBackupError, isClusterBackupError } from '../../../src/core/errors';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { importUcp, isUcpInstalled, removeUcp, setFault } from '../../mocks/ucp/image';
import {
  blockersOf,
  leftoverContainers,
  lineOf,
  RestoreSite,
  type StoredBackup,
  volumeChecksums,
} from '../../support/ucp/restoreSite';
import { inVolume } from '../swarm/support/adapterFixture';
import type { TestFolders } from '../operations/support';
import { startBackedUpUcp, UNINSTALL, VERSION } from './backedUpUcp';

const IMAGE = `docker/ucp:${VERSION}`;

describe('A restore of UCP, with faults and on other targets', function () {
  this.timeout(300_000);

  let engine: RunningEngine;
  let place: TestFolders;
  let site: RestoreSite;
  let backup: StoredBackup;
  let sums: string;
  let stop: () => Promise<void>;

  before(async () => void ({ engine, place, site, backup, sums, stop } = await startBackedUpUcp()));
  after(() => stop());
  afterEach(async () => {
    await setFault(engine, undefined);
    assert.equal(await leftoverContainers(engine), '');
  });

  const fails = async (promise: Promise<unknown>, code: string): Promise<ClusterBackupError> => {
    const error: unknown = await promise.then(
      () => assert.fail(`it went well, and ${code} was expected`),
      (reason: unknown) => reason,
    );
    assert.ok(isClusterBackupError(error), String(error));
    assert.equal(error.code, code, error.message);
    return error;
  };
  const remove = (): Promise<void> => removeUcp(engine);

  /** Lists the user's and the backup folder's files that contain the text. */
  const filesWith = (text: string): Promise<string> =>
    run('sh', ['-c', 'grep -rlF -e "$1" "$2" || [ $? -eq 1 ]', 'sh', text, place.folder]);

  it('compares with the newest backup in the plan, because a running UCP cannot be read', async () => {
    await inVolume(engine, 'ucp-kv', 'echo later >later');
    const newer = await site.backUp();
    const { differences, comparedWith } = await site.plan(backup, { safetyBackup: true });
    assert.ok(comparedWith !== undefined && comparedWith > '2026');
    const removed = Object.values(differences ?? {}).map((counts) => counts.removed);
    assert.ok(
      removed.some((count) => count > 0),
      JSON.stringify(differences),
    );
    const same = await site.plan(newer, { safetyBackup: true });
    assert.equal(same.comparedWith, undefined);
    await inVolume(engine, 'ucp-kv', 'rm later');
  });

  it('restores a backup that the product encrypted', async () => {
    const fields = { encryption: { passphrase: { secret: 'x' } }, encryptedBy: 'product' };
    const sealed = await site.backUp(fields);
    await site.restore(sealed, { fields, choices: UNINSTALL });
    assert.equal(await volumeChecksums(engine), sums);
  });

  it('blocks a different version, and forces it only if that was accepted', async () => {
    await importUcp(engine, '3.2.4');
    const answers = { uninstall: VERSION, image: 'docker/ucp:3.2.4' };
    const blocked = await site.plan(backup, { choices: { answers } });
    assert.deepEqual(blockersOf(blocked), ['ucp.versionDiffers']);
    await site.restore(backup, { choices: { answers, accept: ['ucp.versionDiffers'] } });
    const label = '{{index .Config.Labels "com.docker.ucp.version"}}';
    const version = await engine.docker('inspect', '--format', label, 'ucp-controller');
    assert.equal(version.trim(), '3.2.4');
    // Restores the state that the other tests expect.
    await site.restore(backup, { choices: { answers: { uninstall: '3.2.4' } } });
  });

  it('reports the product’s refusal of a file whose version is unknown', async () => {
    await importUcp(engine, '3.1.7');
    await remove();
    const file: SourceRef = { kind: 'file', path: join(engine.folder, 'without-manifest.tar') };
    await copyFile(backup.path, file.path);
    const asked = await site.plan(file);
    assert.deepEqual(blockersOf(asked), ['ucp.versionUnknown']);
    const versions = lineOf(asked, 'ucp.versionUnknown').questions?.[0]?.options;
    assert.ok(versions?.some(({ value }) => value === '3.1.7'));
    const wrong = { choices: { answers: { version: '3.1.7' } } };
    const error = await fails(site.restore(file, wrong), 'ucp.restoreRefused');
    assert.match(error.message, /made by version 3\.2\.6/);
    assert.match(error.message, /Nothing was restored/);
    assert.equal(await isUcpInstalled(engine), false);
    await site.restore(file, { choices: { answers: { version: VERSION } } });
    assert.equal(await volumeChecksums(engine), sums);
  });

  it('does not start if the uninstall never ends', async () => {
    await setFault(engine, 'uninstallNeverEnds');
    const fields = { timeouts: { uninstall: 25, healthy: 60 } };
    const wish = { choices: UNINSTALL, fields };
    const error = await fails(site.restore(backup, wish), 'ucp.uninstallTimeout');
    assert.match(error.message, /within 25 seconds/);
    assert.match(error.next, /docker service rm ucp-uninstall-agent/);
    assert.equal(await isUcpInstalled(engine), true);
    await engine.docker('service', 'rm', 'ucp-uninstall-agent');
  });

  it('does not start if the product aborts the uninstall', async () => {
    await setFault(engine, 'uninstallTooLong');
    const error = await fails(site.restore(backup, { choices: UNINSTALL }), 'ucp.uninstallTimeout');
    assert.match(error.message, /took too long/);
    assert.equal(await isUcpInstalled(engine), true);
    await engine.docker('service', 'rm', 'ucp-uninstall-agent');
  });

  it('reports the remaining state after a failure, and the next plan continues from there', async () => {
    await setFault(engine, 'restoreFailsHalfWay');
    const error = await fails(site.restore(backup, { choices: UNINSTALL }), 'ucp.restoreFailed');
    assert.match(error.message, /unable to restore etcd/);
    assert.match(error.message, /\d+ volumes of UCP/);
    assert.match(error.message, /The previous installation has been uninstalled/);
    await setFault(engine, undefined);
    const again = await site.plan(backup);
    const parts = lineOf(again, 'ucp.installed');
    assert.equal(parts.title, 'Parts of UCP are still installed');
    assert.equal(parts.questions?.[0]?.options?.[0]?.value, VERSION);
    await site.restore(backup, { choices: UNINSTALL });
    assert.equal(await volumeChecksums(engine), sums);
  });

  it('can be cancelled while the product restores, and reports the state', async () => {
    await remove();
    await setFault(engine, 'hang');
    const abort = new AbortController();
    const running = site.restore(backup, { signal: abort.signal });
    await waitFor(
      'the product to run',
      async () => (await leftoverContainers(engine)) !== '' || undefined,
      {
        timeoutMs: 180_000,
      },
    );
    abort.abort();
    const error = await fails(running, 'core.cancelled');
    assert.match(error.message, /nothing was restored/);
    await setFault(engine, undefined);
    await site.restore(backup);
    assert.equal(await volumeChecksums(engine), sums);
  });

  it('is cleaned up and reported by the next start if it was killed', async () => {
    await remove();
    await setFault(engine, 'hang');
    const other = new RestoreSite(place, [engine]);
    const running = other.restore(backup);
    running.catch(() => undefined);
    await waitFor(
      'the product to run',
      async () => (await leftoverContainers(engine)) !== '' || undefined,
      {
        timeoutMs: 180_000,
      },
    );
    // Simulates a crash, so none of our cleanup runs.
    await other.lab.stop();
    await assert.rejects(running, /The process of restore ended/);
    assert.notEqual(await leftoverContainers(engine), '');
    await setFault(engine, undefined);
    const said = await site.lab.call('resume', { cluster: await site.cluster() });
    assert.match(said.join(' '), /Removed .*container .*restore on node1/);
    assert.match(said.join(' '), /incomplete.* Restore again.* plan .*installed/);
    assert.equal(await leftoverContainers(engine), '');
    assert.deepEqual(blockersOf(await site.plan(backup)), []);
    await site.restore(backup);
    assert.equal(await volumeChecksums(engine), sums);
  });

  it('stops a product that produces no output, and says that nothing was restored', async () => {
    await remove();
    await setFault(engine, 'hang');
    const fields = { timeouts: { silence: 5, uninstall: 120, healthy: 120 } };
    const error = await fails(site.restore(backup, { fields }), 'ucp.restoreRefused');
    assert.match(error.message, /produced no output for 5 seconds.*Nothing was restored/);
    assert.match(error.next, /timeouts\.silence/);
    await setFault(engine, undefined);
    await site.restore(backup);
  });

  it('can be cancelled during the uninstall, and says what to check', async () => {
    await setFault(engine, 'uninstallNeverEnds');
    const abort = new AbortController();
    const running = site.restore(backup, { choices: UNINSTALL, signal: abort.signal });
    await waitFor(
      'the product to be in the middle',
      async () =>
        (await engine.docker('service', 'ls', '-q', '--filter', 'name=ucp-uninstall-agent')) ||
        undefined,
      { timeoutMs: 180_000 },
    );
    abort.abort();
    const error = await fails(running, 'core.cancelled');
    assert.match(error.message, /while UCP 3\.2\.6 was uninstalled.*nothing has been restored/);
    assert.match(error.next, /ucp-uninstall-agent/);
    assert.equal(await isUcpInstalled(engine), true);
    await engine.docker('service', 'rm', 'ucp-uninstall-agent');
  });

  it('waits until a manager is healthy', async () => {
    await setFault(engine, 'unhealthy');
    const told: { phases: string[]; log: string[] } = { phases: [], log: [] };
    const waits = () =>
      told.phases.filter((phase) => phase === 'Waiting for healthy managers').length;
    const running = site.restore(backup, { choices: UNINSTALL, told });
    const isWaiting = waitFor('it to wait', () => waits() > 1 || undefined, {
      timeoutMs: 240_000,
    });
    await Promise.race([running, isWaiting]);
    assert.ok(waits() > 1, told.phases.join());
    await setFault(engine, undefined);
    assert.equal((await running).result.checks[0]?.found, 1);
  });

  it('says which manager is not healthy in time', async () => {
    await setFault(engine, 'unhealthy');
    const fields = { timeouts: { uninstall: 120, healthy: 15 } };
    const error = await fails(
      site.restore(backup, { choices: UNINSTALL, fields }),
      'ucp.notHealthy',
    );
    assert.match(error.message, /node1 \([\d.]+\) responds with status 500/);
    assert.match(error.next, /The restore itself has finished/);
  });

  it('asks for the unlock key if autolock is on', async () => {
    await engine.docker('swarm', 'update', '--autolock=true');
    try {
      const blocked = await site.plan(backup, { choices: UNINSTALL });
      assert.deepEqual(blockersOf(blocked), ['ucp.autolock']);
      assert.equal(lineOf(blocked, 'ucp.autolock').asks?.id, 'secret/unlockKey');
      const key = (await engine.docker('swarm', 'unlock-key', '-q')).trim();
      const wrong = { 'secret/unlockKey': base64(`SWMKEY-1-${'A'.repeat(43)}`) };
      await remove();
      const refused = await fails(site.restore(backup, { payloads: wrong }), 'ucp.restoreRefused');
      assert.match(refused.message, /not that of this swarm/);
      const told: { phases: string[]; log: string[] } = { phases: [], log: [] };
      const payloads = { 'secret/unlockKey': base64(`${key}\n`) };
      const { plan } = await site.restore(backup, { payloads, told });
      assert.match(lineOf(plan, 'ucp.unlockKeyShown').detail ?? '', /docker inspect/);
      assert.equal(JSON.stringify([plan, told]).includes(key), false);
      // The key must not appear in the manifest, journals, activity log or a leftover container either.
      assert.ok(!refused.message.includes('AAAAAAAAAA'), refused.message);
      assert.equal(await filesWith(key), '');
      assert.notEqual(await filesWith('Restoring with'), '');
      const containers = (await engine.docker('ps', '-aq')).split('\n').filter(Boolean);
      assert.ok(!(await engine.docker('inspect', ...containers)).includes(key));
    } finally {
      await engine.docker('swarm', 'update', '--autolock=false');
    }
  });

  it('is blocked by a locked engine until the recovery unlocks it', async () => {
    await engine.docker('swarm', 'update', '--autolock=true');
    const unlockKey = (await engine.docker('swarm', 'unlock-key', '-q')).trim();
    await engine.stopDaemon();
    await engine.startDaemon();
    const locked = await site.plan(backup, { choices: UNINSTALL });
    assert.ok(blockersOf(locked).includes('ucp.locked'), blockersOf(locked).join());
    assert.match(lineOf(locked, 'ucp.locked').detail ?? '', /docker swarm unlock/);
    const cluster = await site.cluster();
    await site.lab.call('recover', { cluster, step: 'unlock', answers: { unlockKey } });
    const plan = await waitFor(
      'the swarm to have its leader again',
      async () => {
        const now = await site.plan(backup, { choices: UNINSTALL });
        return blockersOf(now).join() === 'ucp.autolock' ? now : undefined;
      },
      { timeoutMs: 180_000 },
    );
    assert.equal(lineOf(plan, 'ucp.sameSwarm').severity, 'info');
    assert.equal(await filesWith(unlockKey), '');
    await engine.docker('swarm', 'update', '--autolock=false');
  });

  it('creates a swarm on an engine without one, and adds names to the certificate', async () => {
    const other = await startEngine({ hostname: 'node2' });
    const elsewhere = new RestoreSite(place, [other]);
    try {
      await importUcp(other, VERSION);
      const blocked = await elsewhere.plan(backup);
      assert.deepEqual(blockersOf(blocked), ['ucp.noSwarm']);
      const answers = { hostAddress: other.address };
      const warned = await elsewhere.plan(backup, { choices: { answers } });
      assert.equal(lineOf(warned, 'ucp.otherSwarm').severity, 'warning');
      assert.equal(lineOf(warned, 'ucp.names').questions?.[0]?.value, other.address);
      const named = { ...answers, san: `${other.address}, ucp.example.com` };
      const { result } = await elsewhere.restore(backup, { choices: { answers: named } });
      assert.equal(result.checks[0]?.found, 1);
      const state = await other.docker('info', '--format', '{{.Swarm.ControlAvailable}}');
      assert.equal(state.trim(), 'true');
      const names = await other.docker(
        'run',
        '--rm',
        '-v',
        'ucp-controller-server-certs:/v',
        '--entrypoint',
        '/bin/openssl',
        IMAGE,
        'x509',
        '-noout',
        '-ext',
        'subjectAltName',
        '-in',
        '/v/cert.pem',
      );
      assert.match(names, new RegExp(`${other.address}.*ucp\\.example\\.com`));
    } finally {
      await elsewhere.lab.stop();
      await other.stop();
    }
  });
});

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
