import assert from 'node:assert/strict';
import { mkdir, readFile, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { findNewClusters } from '../../../src/runtime/setup/findNewClusters';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { isUsableFile } from '../../../src/core/backups/backup';
import { planRestore } from '../../../src/core/operations/restore/planRestore';
import { openFileSource } from '../../../src/runtime/storage/fileSource';
import { backupSheet } from '../../../src/sheets/backup';
import { isBinaryBackup, possibleFormats } from '../../../src/systems/formats';
import { systemById, systems } from '../../../src/systems/registry';
import {
  isRaftProduct,
  PRODUCT_TITLES,
  RAFT_PRODUCTS,
  type RaftProduct,
} from '../../../src/systems/shared/raft/product';
import { startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { startNomad } from '../../programs/nomad/server';
import { sharedVault } from '../../programs/vault/server';
import { ClusterSite } from '../../support/clusterSite';
import { startFaultProxy } from '../../support/faultProxy';
import { withoutLocalServers } from '../../support/machines/isolation';
import { fixture } from '../../support/snapshots/fixtures';
import { encryptBytes, passphrase } from '../../unit/openpgp/fixtures';

interface Server {
  address: string;
  token: string;
}

const decryption = { passphrase };
const cleanUps: (() => Promise<unknown>)[] = [];
const VARIABLES = { consul: 'CONSUL_HTTP_ADDR', nomad: 'NOMAD_ADDR', vault: 'VAULT_ADDR' };
const WRONG_ADDRESS = {
  consul: 'consul.notConsul',
  nomad: 'nomad.notNomad',
  vault: 'hashicorpVault.notVault',
};

class Site extends ClusterSite {
  static async make(system: RaftProduct, { address, token }: Server): Promise<Site> {
    const definition = systemById(system);
    assert.ok(definition);
    const { path } = await temporaryFolder('products');
    const site = new Site(
      definition,
      path,
      { system, address, token: { env: 'TOKEN' } },
      { TOKEN: token },
    );
    cleanUps.push(() => site.remove());
    await site.configure({});
    return site;
  }

  get backups() {
    return openBackupFolder(backupFolderOptions(this.cluster.backupFolder, this.log));
  }

  async write(name: string, bytes: Uint8Array, folder = this.folder): Promise<string> {
    const path = join(folder, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, bytes);
    // A file with a time far ahead is not taken for one that is still being written.
    const ahead = new Date(Date.now() + 3_600_000);
    await utimes(path, ahead, ahead);
    return path;
  }

  async copyIn(name: string, bytes: Uint8Array): Promise<void> {
    const { backupFolder, connected } = this.cluster;
    const path = await this.write(name, bytes, join(backupFolder, 'prod'));
    await this.operations.cleanUpBackupFolder(
      { backupFolder, clusters: [connected] },
      this.context(),
    );
    // Otherwise it would count as overwritten since the import.
    await utimes(path, 1, 1);
  }

  async verifyOnlyBackup() {
    const id = (await this.backups.list('prod'))[0]?.manifest.id ?? '';
    const source = { kind: 'backup', backupFolder: this.cluster.backupFolder, id } as const;
    await this.operations.verify({ source, decryption }, this.context());
    const [backup] = await this.backups.list('prod');
    assert.ok(backup);
    return backup;
  }
}

const cutOff = (bytes: Buffer) => bytes.subarray(0, Math.floor(bytes.length * 0.7));

describe('Consul, Nomad and Vault side by side', function () {
  this.timeout(180_000);
  let servers: Record<RaftProduct, Server>;
  let files: Record<RaftProduct, Buffer>;

  before(async () => {
    const token = 'the-consul-token';
    const [consul, nomad, vault] = await Promise.all([
      startConsul({ acl: { masterToken: token } }),
      startNomad(),
      sharedVault(),
    ]);
    cleanUps.push(() => Promise.all([consul.stop(), nomad.stop()]));
    servers = { consul: { address: consul.address, token }, nomad, vault };
    files = {
      consul: fixture('consul-1.10-mixed.snap'),
      nomad: await nomad.snapshot(),
      vault: await vault.snapshot(),
    };
  });
  after(() => Promise.all(cleanUps.splice(0).map((cleanUp) => cleanUp())));

  for (const own of RAFT_PRODUCTS) {
    it(`recognises a ${own} snapshot that is plain, encrypted or cut off`, async () => {
      const site = await Site.make(own, servers[own]);
      const encrypted = await encryptBytes(files[own]);
      const forms = {
        'a.snap': files[own],
        nightly: files[own],
        'a.snap.gpg': encrypted,
        'cut.snap': cutOff(files[own]),
      };
      for (const [name, bytes] of Object.entries(forms)) {
        const path = await site.write(name, bytes);
        const request = { source: { kind: 'file', path }, decryption } as const;
        const { report, error } = await site.operations.verify(request, site.context());
        assert.deepEqual(
          [report.format, error?.code],
          [own, name === 'cut.snap' ? 'snapshot.truncated' : undefined],
        );
        const { sheet } = await site.operations.inspect(
          { ...request, editor: 'clusterBackup.snapshot' },
          site.context(),
        );
        assert.match(sheet.title, new RegExp(PRODUCT_TITLES[own]));
        assert.ok(await isBinaryBackup(path));
        assert.deepEqual(
          new Set(await possibleFormats(path)),
          new Set(bytes === encrypted ? RAFT_PRODUCTS : [own]),
        );
      }
      await site.copyIn('a.snap.gpg', encrypted);
      const { manifest } = await site.verifyOnlyBackup();
      assert.deepEqual([manifest.format, manifest.verification?.result], [own, 'ok']);
    });

    it(`finds ${own}, and takes it for no other type`, async () => {
      const { address } = servers[own];
      const found = await findNewClusters({
        systems: systems.filter(({ id }) => isRaftProduct(id)),
        configured: [],
        env: Object.fromEntries(Object.values(VARIABLES).map((name) => [name, address])),
        onError: (_, error) => assert.ifError(error),
      });
      assert.deepEqual(
        found.map(({ system, cluster }) => [system.id, cluster.fields]),
        [[own, { address }]],
      );
    });

    for (const other of RAFT_PRODUCTS.filter((product) => product !== own)) {
      const message = new RegExp(`is a ${PRODUCT_TITLES[other]} `);

      it(`names ${other} at the address of ${own}, and sends it no token`, async () => {
        const proxy = await startFaultProxy(servers[other].address);
        cleanUps.push(() => proxy.close());
        const site = await Site.make(own, { address: proxy.address, token: 'not-for-others' });
        await assert.rejects(site.backUp(), { code: WRONG_ADDRESS[own], message });
        assert.doesNotMatch(JSON.stringify(proxy.requests), /not-for-others/);
      });

      it(`neither imports nor restores a ${other} snapshot as ${own}`, async () => {
        const site = await Site.make(own, servers[own]);
        const { backupFolder, connected: cluster } = site.cluster;
        await site.copyIn('own.snap', files[own]);
        for (const bytes of [files[other], cutOff(files[other])]) {
          const path = await site.write('a.snap', bytes);
          await assert.rejects(
            site.operations.importFile({ backupFolder, cluster, path }, site.context()),
            { code: 'snapshot.otherProduct', message },
          );
          await site.copyIn('b.snap', bytes);
          const plan = await site.withDependencies(async (deps) =>
            planRestore(await openFileSource(path), deps, { safetyBackup: false }, site.context()),
          );
          assert.deepEqual([plan.possible, plan.items[0]?.code], [false, 'snapshot.otherProduct']);
        }
        assert.deepEqual(
          (await site.backups.list('prod')).map(({ manifest }) => [manifest.file, manifest.format]),
          [['own.snap', own]],
        );
        assert.deepEqual(await site.backups.waitingFiles('prod'), []);
        await site.copyIn('own.snap', files[other]);
        assert.ok(!isUsableFile(await site.verifyOnlyBackup()));
      });

      it(`stops counting an encrypted ${other} snapshot for ${own} once it is verified`, async () => {
        const site = await Site.make(own, servers[own]);
        await site.copyIn('a.snap.gpg', await encryptBytes(files[other]));
        const backup = await site.verifyOnlyBackup();
        assert.ok(!isUsableFile(backup));
        assert.equal(backupSheet(backup).verdict.title, 'Not a backup');
      });
    }
  }

  for (const system of ['nomad', 'vault'] as const) {
    it(`adds ${system} with init, from the variables of its own tool`, async () => {
      const { cli } = await Site.make(system, servers[system]);
      await cli.configure({});
      const { address, token } = servers[system];
      const env = {
        ...withoutLocalServers(cli.folder),
        [VARIABLES[system]]: address,
        [`${system.toUpperCase()}_TOKEN`]: token,
        [`${system.toUpperCase()}_TLS_SERVER_NAME`]: 'localhost',
      };
      const { code, err } = await cli.run(
        ['init', 'found', '--no-encrypt', '--system', system],
        env,
      );
      assert.equal(code, 0, err);
      assert.match(err, /not stored: \w+_TLS_SERVER_NAME\./);
      const config = await readFile(cli.config, 'utf8');
      assert.ok(config.includes(address) && !config.includes(token), config);
    });
  }
});
