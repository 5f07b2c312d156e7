import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, rm } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { repositoryRoot } from '../../../programs/folders';
import type { RunningVault } from '../../../programs/vault/server';
import { testsAllCrashes } from '../../../support/crash/points';
import { type FaultProxy, startFaultProxy } from '../../../support/faultProxy';
import { onTerminal } from '../../cli/support/onTerminal';
import {
  FORCE,
  readMark,
  restoreSite,
  type RestoreSite,
  TWO_OF_THREE,
  WITH_KEYS,
  writeMark,
} from './restoreSite';
import { mistyped } from '../support/keys';

describe('Restoring Vault', function () {
  this.timeout(300_000);
  let site: RestoreSite;
  let source: RunningVault;
  let restore: string[];
  const proxies: FaultProxy[] = [];

  before(async () => {
    site = await restoreSite();
    source = await site.start(TWO_OF_THREE);
    await writeMark(source, 'source');
    restore = await site.backUp(source);
  });
  after(async () => {
    await Promise.all(proxies.map((proxy) => proxy.close()));
    await site.remove();
  });

  /** Returns a function that lists the endpoints that got a snapshot. */
  async function useRecorded(vault: RunningVault) {
    const proxy = await startFaultProxy(vault.address);
    proxies.push(proxy);
    await site.use(vault, { address: proxy.address });
    return () =>
      proxy.requests.flatMap(({ method, path }) =>
        method === 'POST' ? (/snapshot.*/.exec(path)?.[0] ?? []) : [],
      );
  }

  function printedCommand(text: string): string[] {
    const command = /"cluster-backup (repair [^"]+)"/.exec(text)?.[1];
    assert.ok(command, text);
    return [...command.replaceAll("'", '').split(' '), '--yes', ...WITH_KEYS];
  }

  it('sends nothing for a plan or another file, and no force that is not needed', async () => {
    const uploads = await useRecorded(source);
    await writeMark(source, 'later');
    assert.match(await site.run(0, [...restore, '--dry-run']), /No restart is needed/);
    const consul = join(
      repositoryRoot,
      'test/unit/systems/consul/snapshot/fixtures/consul-1.8-minimal.snap',
    );
    assert.match(await site.run(3, ['restore', consul, '--to', 'prod', '--yes']), /Consul/);
    assert.deepEqual(uploads(), []);

    await site.run(0, [...restore, '--yes', ...FORCE]);
    assert.deepEqual(uploads(), ['snapshot']);
    assert.equal(await readMark(source), 'source');
  });

  it('asks for a restart if the share numbers differ, and unseals later, key by key', async () => {
    const target = await site.start();
    const uploads = await useRecorded(target);
    const refused = await site.run(3, [...restore, '--yes']);
    assert.match(refused, /unseal keys of the backup's cluster apply afterwards \(2 of 3\)/);
    assert.match(refused, /Restart each server after the restore/);
    assert.ok(refused.includes(FORCE.join(' ')));
    assert.deepEqual(uploads(), ['snapshot']);

    const sealed = await site.run(1, [...restore, '--yes', ...FORCE, ...WITH_KEYS], source.keys);
    assert.match(sealed, /First restart each server/);
    assert.deepEqual(uploads(), ['snapshot', 'snapshot', 'snapshot-force']);

    await target.restartServer(0);
    const unseal = printedCommand(sealed);
    assert.match(
      await site.run(3, [...unseal, '--answer', 'servers=http://vault.invalid'], source.keys),
      /no key was sent/,
    );
    assert.match(await site.run(3, unseal, ['not-a-key']), /keyRefused/);
    assert.match(await site.run(3, unseal, [mistyped(source.keys[1])]), /1 of 2 keys entered/);
    assert.match(
      await site.run(3, unseal, source.keys),
      /already had 1 key .* enter all keys again/,
    );
    assert.match(await site.run(3, unseal, source.keys.slice(0, 1)), /1 of 2 keys entered/);
    await site.run(0, unseal, source.keys.slice(2));
    assert.equal(await readMark(target, source.token), 'source');
    await site.assertNowhere([...source.keys, 'not-a-key']);
    await target.stop();
  });

  describe('into another cluster, after the source is lost', () => {
    before(() => source.stopServer(0));
    after(async () => {
      await source.startServer(0);
      await source.unseal();
    });

    it('offers force in a second plan, and unseals with keys from a terminal', async () => {
      const target = await site.start({ ...TWO_OF_THREE, servers: testsAllCrashes() ? 3 : 1 });
      await untilStandbysReport(target);
      await site.use(target);
      const [first = '', second = ''] = source.keys;
      const { code, text } = await onTerminal(site.cli, `cluster-backup ${restore.join(' ')}`, [
        [/to confirm: /, 'prod'],
        [/A second plan follows[^]*The restore is forced[^]*to confirm: /, 'prod'],
        [/1 of 2 \(press/, first],
        [/2 of 2 \(press/, second],
      ]);
      assert.equal(code, 0, text);
      for (const server of target.addresses.keys())
        assert.equal((await target.sealStatus(server)).sealed, false);
      assert.equal(await readMark(target, source.token), 'source');
      await site.assertNowhere(source.keys, text);
      await target.stop();
    });

    it('names the server that a forced restore has left out', async () => {
      const target = await site.start({ ...TWO_OF_THREE, servers: 3 });
      await untilStandbysReport(target);
      await target.restartServer(2);
      await site.use(target);
      const text = await site.run(4, [...restore, '--yes', ...FORCE, ...WITH_KEYS], source.keys);
      assert.match(text, /hashicorpVault.sourceRunning/);
      assert.match(text, /some servers were left out: \S+ (at \S+ )?\([^)]*\)\./);
      assert.equal((await target.sealStatus(2)).progress, 0);
      assert.equal(await readMark(target, source.token), 'source');

      // The advice of the message.
      await target.unseal({ server: 2 });
      await target.stopServer(2);
      const leader = { server: await target.waitForLeader(), token: source.token };
      const id = /were left out: (\S+)/.exec(text)?.[1];
      await target.api('POST', '/v1/sys/storage/raft/remove-peer', { server_id: id }, leader);
      await rm(target.dataFolder(2), { recursive: true });
      await mkdir(target.dataFolder(2));
      await target.startServer(2);
      const joining = { leader_api_addr: target.addresses[leader.server] };
      await target.api('POST', '/v1/sys/storage/raft/join', joining, { server: 2 });
      await target.unseal({ server: 2, keys: source.keys });
      assert.equal(
        (await target.sealStatus(2)).cluster_id,
        (await target.sealStatus(0)).cluster_id,
      );
      await target.stop();
    });
  });

  if (testsAllCrashes()) {
    it('says that only the earlier keys work after a restore from before a rekey', async () => {
      const vault = await site.start();
      const earlier = await site.backUp(vault);
      const { nonce } = await vault.api<{ nonce: string }>('PUT', '/v1/sys/rekey/init', {
        secret_shares: 1,
        secret_threshold: 1,
      });
      const rekeyed = await vault.api<{ keys: string[] }>('PUT', '/v1/sys/rekey/update', {
        nonce,
        key: vault.keys[0],
      });
      const text = await site.run(0, [...earlier, '--yes', ...FORCE]);
      assert.match(text, /only the keys from before the rekey work/);
      assert.match(text, /The cluster stayed unsealed, but/);

      await vault.restartServer(0);
      const unseal = ['repair', 'prod', '--step', 'unseal', '--yes', ...WITH_KEYS];
      assert.match(await site.run(3, unseal, rekeyed.keys), /keyRefused/);
      await site.run(0, unseal, vault.keys);
      await vault.stop();
    });
  }

  it('restores under the same auto-unseal key, and never forces under another', async () => {
    const withKey = (key: string) => site.start({ transit: { vault: source, key } });
    const first = await withKey('one');
    const [twin, other] = await Promise.all([withKey('one'), withKey('other')]);
    await writeMark(first, 'first');
    const args = [...(await site.backUp(first)), '--yes'];
    await site.use(twin);
    assert.match(await site.run(0, args), /Backups fail until you configure a login/);
    assert.equal(await readMark(twin, first.token), 'first');

    const uploads = await useRecorded(other);
    assert.match(await site.run(3, args), /otherSeal/);
    assert.match(
      await site.run(3, [...args, ...FORCE]),
      /stay sealed permanently.*Recovery keys do not help/,
    );
    assert.deepEqual(uploads(), ['snapshot']);
    assert.equal((await other.sealStatus()).sealed, false);

    await site.use(first);
    await source.api('DELETE', '/v1/sys/mounts/auto-unseal');
    assert.match(await site.run(3, ['backup', 'prod']), /key service .* Do not restart/);
    assert.match(
      await site.run(3, [...args, '--no-safety-backup']),
      /or the key service does not work.* Do not restart/,
    );
    await Promise.all([first, twin, other].map((vault) => vault.stop()));
  });

  it("names the listener's setting if the upload is too slow", async () => {
    const target = await site.start({ listener: { http_read_timeout: '3s' } });
    const relay = await startStallingRelay(target.address);
    try {
      await site.use(target, {
        address: `http://127.0.0.1:${(relay.address() as AddressInfo).port}`,
      });
      const text = await site.run(1, [...restore, '--yes', '--no-safety-backup']);
      assert.match(text, /restoreNotSent/);
      assert.match(text, /http_read_timeout/);
    } finally {
      relay.close();
    }
  });
});

function untilStandbysReport(vault: RunningVault) {
  return vault.until('the standbys to report to the leader', async () => {
    const { nodes } = await vault.api<{ nodes: unknown[] }>('GET', '/v1/sys/ha-status');
    return nodes.length === vault.addresses.length || undefined;
  });
}

/** Passes on everything, but only the start of a snapshot. */
async function startStallingRelay(address: string) {
  const relay = createServer((client) => {
    const server = connect(Number(new URL(address).port), '127.0.0.1');
    let allowed = Infinity;
    client.on('data', (chunk: Buffer) => {
      if (chunk.includes('POST /v1/sys/storage/raft/snapshot')) allowed = 4000;
      server.write(chunk.subarray(0, allowed));
      allowed = Math.max(0, allowed - chunk.length);
    });
    server.on('error', () => client.destroy()).pipe(client);
    client.on('error', () => server.destroy()).on('close', () => server.destroy());
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  return relay;
}
