import assert from 'node:assert/strict';
import { join } from 'node:path';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { startUpsunPlatform, type UpsunPlatform } from '../../programs/upsun/platform';
import { startVendorCli, type VendorCli } from '../../programs/upsun/vendorCli';
import {
  SHOP_FILES,
  SHOP_ROWS,
  exportVariables,
  exportingCluster,
  fillUpsunShop,
} from '../../support/machines/upsunShop';
import { CliWorkspace } from '../cli/support/cliWorkspace';

const DATABASES = ['postgresql', 'mariadb', 'mysql'] as const;

describe('Upsun’s own command line, with the mock', () => {
  let platform: UpsunPlatform;
  let vendor: VendorCli;
  const backupIds = () => platform.mock.project().backups.map(({ id }) => id);

  before(async () => {
    platform = await startUpsunPlatform({
      databases: DATABASES,
      schemas: ['main', 'theirs', 'ours'],
      mock: { links: 'own' },
    });
    vendor = await startVendorCli(platform);
  });
  afterEach(() => assert.deepEqual(platform.mock.violations, []));
  after(async () => {
    await vendor.stop();
    await platform.stop();
  });

  it('lists the backups', async () => {
    const listed = await vendor.run('backup:list', '--format=plain', '--columns=id', '--no-header');
    assert.deepEqual(listed.trim().split('\n'), backupIds());
  });

  it('creates, restores and deletes a backup', async () => {
    const earlier = backupIds();
    await vendor.run('backup:create', '--live');
    const id = backupIds().find((one) => !earlier.includes(one)) ?? assert.fail('no new backup');
    assert.equal(platform.mock.backup(id).safe, false);

    await vendor.run('backup:restore', id);
    const { type, result, payload } = platform.mock.project().activities.at(-1) ?? assert.fail();
    assert.deepEqual(
      [type, result, payload['backup_name']],
      ['environment.restore', 'success', id],
    );

    await vendor.run('backup:delete', id);
    assert.deepEqual(backupIds(), earlier);
  });

  it('creates a variable that a session then has, and deletes it', async () => {
    await vendor.run(
      'variable:create',
      'env:KEY',
      '--level=environment',
      '--value=hidden',
      '--sensitive=true',
    );
    assert.equal(await vendor.run('ssh', 'echo "$KEY"'), 'hidden\n');
    await vendor.run('variable:delete', 'env:KEY', '--level=environment', '--yes');
    assert.deepEqual(platform.mock.project().variables, []);
  });

  it('branches an environment', async () => {
    await vendor.run('environment:branch', 'empty', '--no-clone-parent');
    assert.equal(await platform.environment('empty').shell('echo "$PLATFORM_BRANCH"'), 'empty');
  });

  describe('and our export', () => {
    let cli: CliWorkspace;

    async function ours(...args: string[]): Promise<string> {
      const { code, out, err } = await cli.run(args);
      assert.equal(code, 0, out + err);
      return out;
    }

    before(async () => {
      cli = new CliWorkspace((await temporaryFolder('export')).path, exportVariables(platform));
      await cli.configure({ shop: { ...exportingCluster(platform), encryption: 'none' } });
      await fillUpsunShop(platform.main, DATABASES);
      await ours('backup', 'shop', '--mode', 'export');
    });

    for (const name of DATABASES) {
      it(`have dumps of ${name} that load the same rows`, async () => {
        const { main } = platform;
        const dumps = {
          theirs: await vendor.run('db:dump', '--stdout', '--relationship', name),
          ours: await ours('cat', 'shop', `dump/${name}/main`, '--show-secrets'),
        };
        const rows = await main.sql(name, SHOP_ROWS);
        assert.equal(rows.split('\n').length, 503);
        for (const [schema, dump] of Object.entries(dumps)) {
          await main.sql(name, dump, { schema });
          assert.equal(await main.sql(name, SHOP_ROWS, { schema }), rows, schema);
        }
      });
    }

    it('have the same files, modes and links', async () => {
      const at = (name: string) => join(cli.folder, name);
      const filesIn = (name: string) => run('sh', ['-c', SHOP_FILES], { cwd: at(name) });
      await vendor.run('mount:download', '--all', '--target', at('theirs'));
      // `export --only` leaves links out, so tar unpacks the mounts.
      await ours('export', 'shop', at('shop.upsun.tar'));
      for (const mount of ['private', 'public/uploads']) {
        const pieces = `tar -xOf shop.upsun.tar --wildcards '*-${mount.replace('/', '-')}.tar.pieces/*'`;
        await run('sh', ['-c', `mkdir -p ours/${mount} && ${pieces} | tar -xzpC ours/${mount}`], {
          cwd: cli.folder,
        });
      }
      assert.match(await filesIn('theirs'), /invoice\.txt f 600/);
      assert.equal(await filesIn('ours'), await filesIn('theirs'));
    });
  });
});
