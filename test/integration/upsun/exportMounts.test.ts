import assert from 'node:assert/strict';
import { sshUser } from '../../mocks/upsun/deployments';
import { startUpsunPlatform, type UpsunPlatform } from '../../programs/upsun/platform';
import { exportWorkspace, type ExportWorkspace } from './exportWorkspace';

const WORKER = 'app--queue';
const reports = { source: 'storage', source_path: 'reports' } as const;
const shared = (path: string) =>
  ({ source: 'service', service: 'files', source_path: path }) as const;

describe('The mounts of an Upsun export', () => {
  let platform: UpsunPlatform;
  let shop: ExportWorkspace;
  let id: string;
  const inApp = (app: string, command: string) => platform.main.shell(command, { app });
  const mountsOf = (app: string) => {
    const { webapps, workers } = platform.main.deployment;
    return (webapps[app] ?? workers[app] ?? assert.fail(app)).mounts;
  };

  async function write(word: string): Promise<void> {
    await inApp('app', `echo ${word} > uploads/logo`);
    await inApp('importer', `echo ${word} | tee process/order process/${word}`);
    await inApp(WORKER, `echo ${word} > reports/invoice`);
  }

  before(async () => {
    platform = await startUpsunPlatform({
      apps: {
        app: { reports, uploads: shared('uploads') },
        importer: { process: shared('uploads/incoming') },
      },
      workers: { [WORKER]: { reports, uploads: shared('uploads') } },
      otherServices: { files: 'network-storage:2.0' },
    });
    shop = await exportWorkspace(platform);
    await write('old');
    id = await shop.backUp();
  });
  beforeEach(() => write('new'));
  afterEach(() => {
    platform.faults.clear();
    assert.deepEqual(platform.mock.violations, []);
  });
  after(async () => {
    await platform.stop();
    await shop.remove();
  });

  it("have a worker's own storage, and a shared mount once", async () => {
    assert.doesNotMatch(await shop.run(`ls ${id} mount/${WORKER}`), /uploads/);
    await shop.run(`restore ${id} --yes --only mount/${WORKER}`);
    assert.equal(await inApp(WORKER, 'cat reports/invoice'), 'old');
  });

  it('keep the folder that another app has mounted', async () => {
    await shop.run(`restore ${id} --yes`);
    assert.equal(await inApp('importer', 'cat process/*; touch process/order'), 'old\nold');
  });

  it("change another app's files only if they are selected", async () => {
    const output = await shop.run(`restore ${id} --yes --only mount/app/uploads`);
    assert.match(output, /mount\/importer\/process stays as it is/);
    assert.equal(await inApp('app', 'cat uploads/logo'), 'old');
    assert.equal(await inApp('importer', 'cat process/order process/new'), 'new\nnew');
    await shop.run(`restore ${id} --yes --only mount/app/uploads/incoming`);
    assert.equal(await inApp('importer', 'cat process/*'), 'old\nold');
  });

  it('name a container that refuses the login, and have those of the others', async () => {
    const refuse = (app: string) =>
      platform.faults.refuseLogin(
        sshUser(platform.main.resource, app),
        'Error: Access denied\nParameters: {"amr":["mfa"]}\n',
      );
    refuse(WORKER);
    assert.match(
      await shop.run(`cat ${await shop.backUp('', 4)} mount/app/uploads/logo`),
      /\bnew\b/,
    );
    assert.match(await shop.run('status shop', 4), /mount\/app--queue\/reports/);
    assert.match(await shop.run(`restore ${id} --yes`, 3), /Could not log in to app--queue/);
    for (const app of ['app', 'importer']) refuse(app);
    assert.match(await shop.run('backup shop', 3), /multifactor/);
  });

  it('delete nothing in a mount that is newer than the export', async () => {
    mountsOf('importer')['done'] = shared('uploads/done');
    await platform.main.redeploy();
    await inApp('importer', 'echo kept > done/order');
    assert.match(await shop.run(`restore ${id} --yes`), /importer\/done may be overwritten/);
    assert.equal(await inApp('importer', 'cat done/order'), 'kept');
  });

  it('follow the containers where the deployment says something else', async () => {
    mountsOf(WORKER)['reports'] = { ...reports, service: 'app' };
    delete mountsOf('importer')['done'];
    const saved = await shop.backUp('', 4);
    assert.match(await shop.run(`cat ${saved} mount/${WORKER}/reports/invoice`), /\bnew\b/);
    assert.match(
      await shop.run('status shop', 4),
      /importer\/done \(the deployment does not list it/,
    );
  });

  it("leave the verdict to the platform's backups if the export is an extra", async () => {
    platform.main.deployment.services['search'] = { type: 'opensearch:2', configuration: {} };
    const extra = await exportWorkspace(platform, { fields: { policy: undefined } });
    try {
      await extra.backUp('--mode export', 4);
      assert.match(
        await extra.run('status shop'),
        /all objects.*service\/search .*not fully exported/,
      );
      await extra.run('repair shop --acknowledge * --yes');
      assert.match(await extra.run('backup shop --mode export'), /passphrase shop --turn-on/);
      platform.faults.refuseLogin(sshUser(platform.main.resource, WORKER), '');
      await extra.backUp('--mode export', 4);
      assert.match(await extra.run('status shop'), /container\/app--queue .*backup incomplete/);
    } finally {
      await extra.remove();
    }
  });
});
