import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { vault as definition } from '../../../src/systems/vault/definition';
import { httpRequest } from '../../programs/http';
import { freePorts } from '../../programs/ports';
import { run, startProcess } from '../../programs/processes';
import { type RunningVault, startVault } from '../../programs/vault/server';
import { ENCRYPTED, PASSPHRASE } from '../../support/clusterSite';
import { expectError } from '../../support/expectError';
import { linesOf, printedBlock } from '../../support/printedCommands';
import { runPrinted } from '../cli/support/docsCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { useVaultSites } from './support/sites';

const POLICY = '/v1/sys/policies/acl/marker';
const mark = (vault: RunningVault, text: string) =>
  vault.api('PUT', POLICY, { policy: `# ${text}` });
const untilMarked = (vault: RunningVault, text: string) =>
  vault.until(
    `the policy "${text}"`,
    async () => (await vault.request('GET', POLICY)).body.includes(text) || undefined,
  );

describe('Vault: standbys and printed commands', function () {
  this.timeout(400_000);
  const { siteOf } = useVaultSites();
  let three: RunningVault;
  let single: RunningVault;
  const standby = async () => {
    const index = ((await three.waitForLeader()) + 1) % 3;
    return { index, address: three.addresses[index] ?? '', token: three.token, tls: three.tls };
  };
  const env = () => ({
    PATH: [dirname(three.program), process.env['PATH']].join(delimiter),
    HOME: three.folder,
  });
  const stepsFor = (plain: string, connection: unknown) =>
    definition
      .manualRestoreSteps?.({ plain, connection, env: {} })
      .map(({ commands }) => commands) ?? [];

  before(async () => {
    [three, single] = await Promise.all([startVault({ servers: 3, tls: true }), startVault()]);
    await Promise.all([mark(three, 'three'), mark(single, 'single')]);
  });
  after(() => Promise.all([three.stop(), single.stop()]));

  it("restores into another cluster with the page's commands, and back with the sheet's", async () => {
    const { token, keys, address } = single;
    const site = await siteOf(single);
    const own = await site.backUp();
    const other = await (await siteOf(three, ENCRYPTED)).backUp();
    const bare = new CliWorkspace((await siteOf(single)).folder, {
      CLUSTER_BACKUP_CONFIG: '',
      PASSPHRASE,
      VAULT_TOKEN: token,
      UNSEAL_KEYS: three.keys.join(' '),
    });
    const printed = linesOf(printedBlock('docs/disaster-recovery.md', 'HashiCorp Vault'));
    await runPrinted(bare, printed, {
      's3://BUCKET/PREFIX': dirname(dirname(other.path)),
      'https://10.0.0.1:8200': address,
    });
    single.token = three.token;
    await untilMarked(single, 'three');
    await site.configure({ token: undefined });
    const { err } = await site.cli.run(['backup', 'prod'], {
      VAULT_ADDR: address,
      VAULT_TOKEN: three.token,
    });
    assert.match(err, /--new-cluster/);

    const [restore = '', force = '', unseal = '', check = ''] = stepsFor(own.path, { address });
    await run('bash', ['-c', `${restore}\n${force}`], { env: env(), input: `${three.token}\n` });
    await single.until(
      'Vault to seal itself',
      async () => (await single.sealStatus()).sealed || undefined,
    );
    const runCheck = () =>
      run('bash', ['-ec', check], { env: { ...env(), server: address }, input: `${token}\n` });
    await assert.rejects(runCheck());
    // Vault reads a key only from a terminal.
    await run('script', ['-qec', unseal, '/dev/null'], {
      env: { ...env(), server: address },
      input: `${keys.join()}\n`,
    });
    single.token = token;
    await untilMarked(single, 'single');
    await runCheck();
  });

  it("stores the leader's snapshot with a standby's address, and the sheet restores it there", async () => {
    const site = await siteOf(await standby());
    const { path } = await site.backUp();
    await mark(three, 'changed');
    const [restore = ''] = stepsFor(path, site.cluster.connected.connection);
    await run('bash', ['-ec', restore], { env: env(), input: `${three.token}\n` });
    await untilMarked(three, 'three');
  });

  it('backs up through Vault Proxy in front of a standby, but restores only into the leader', async () => {
    const { address: upstream, token, tls } = await standby();
    const [port = 0] = await freePorts(1);
    const config = join(three.folder, 'proxy.json');
    const listener = [{ tcp: { address: `127.0.0.1:${port}`, tls_disable: true } }];
    await writeFile(
      config,
      JSON.stringify({
        vault: { address: upstream, ca_cert: tls?.caFile },
        api_proxy: {},
        listener,
      }),
    );
    const proxy = startProcess(three.program, ['proxy', '-config', config], { env: env() });
    try {
      const address = `http://127.0.0.1:${port}`;
      await three.until('the proxy', () =>
        httpRequest(`${address}/v1/sys/leader`, {}).catch(() => undefined),
      );
      // Only the proxy has the CA of the servers.
      const site = await siteOf({ address, token });
      const { manifest } = await site.backUp();
      const { code, out, err } = await site.cli.run(['restore', manifest.id, '--yes']);
      assert.equal(code, 3);
      assert.match((out + err).replace(/\s+/g, ' '), /is a standby, and its leader is at https/);
    } finally {
      await proxy.stop();
    }
  });

  it('stores the CA that init has used', async () => {
    const { cli } = await siteOf(three);
    await cli.configure({});
    const { VAULT_TOKEN = '', ...settings } = three.env();
    const { code, err } = await cli.run(['init', 'found', '--no-encrypt', '--system', 'vault'], {
      ...settings,
      VAULT_TOKEN,
    });
    assert.equal(code, 0, err);
    assert.doesNotMatch(err, /These variables are not stored/);
    const later = await cli.run(['backup', 'found'], { VAULT_ADDR: three.address, VAULT_TOKEN });
    assert.equal(later.code, 0, later.err);
  });

  it('uses the next address if a server is stopped or sealed, and names that server', async () => {
    const { index, address } = await standby();
    const site = await siteOf(three, { address: [address, ...three.addresses] });
    await three.stopServer(index);
    await site.backUp();
    await three.startServer(index);
    await site.backUp();
    const { health, reason, servers } = await site.withDependencies(({ adapter }) =>
      adapter.status(site.context()),
    );
    assert.deepEqual([health, servers.length], ['degraded', 3]);
    assert.ok(reason?.includes(`${address} is sealed.`), reason);
    await site.configure({ address });
    const { next } = await expectError(site.backUp(), 'hashicorpVault.sealed');
    assert.match(next, /repair prod --step unseal/);
    await site.configure({ address: address.replace('https', 'http') });
    await expectError(site.backUp(), 'hashicorpVault.badConnection');
  });
});
