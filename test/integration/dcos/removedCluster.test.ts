import assert from 'node:assert/strict';
import type { DcosMock } from '../../mocks/dcos/contract';
import { startDcosMock } from '../../mocks/dcos/server';
import { temporaryFolder } from '../../programs/folders';
import { addUnnamed, assertHasKeptSettings, KEPT_SETTINGS } from '../cli/support/addAgain';
import { CliWorkspace } from '../cli/support/cliWorkspace';

describe('DC/OS (mock): a cluster that was removed', function () {
  this.timeout(120_000);
  let server: DcosMock;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  async function run(line: string, expected = 0): Promise<string> {
    const { code, out, err } = await at.run(line.split(' '));
    assert.equal(code, expected, out + err);
    return out;
  }
  const fieldsAt = (address: string) => ({ address, user: server.admin.user, password: 'env:PW' });

  // "dcos" is also the name under which a new cluster is tested.
  beforeEach(async () => {
    [server, folder] = await Promise.all([startDcosMock(), temporaryFolder('dcos-removed')]);
    at = new CliWorkspace(folder.path, { PW: server.admin.password, PASSPHRASE: 'a long phrase' });
    const connection = { ...fieldsAt(server.address), password: { env: 'PW' } };
    await at.configure({ dcos: { system: 'dcos', ...connection, ...KEPT_SETTINGS } });
    await run('backup dcos --yes');
  });
  afterEach(() => Promise.all([server.close(), folder.remove()]));

  it('gets its name and settings back at another address', async () => {
    assert.match(await run('status dcos'), /^Restorable/);
    await run('manage remove dcos --yes');
    await addUnnamed(at, 'dcos', fieldsAt(server.address.replace('127.0.0.1', 'localhost')));
    await assertHasKeptSettings(at, 'dcos');
  });

  it('is told from another cluster at its address, for which its export does not count', async () => {
    await run('backup dcos --mode export');
    await run('manage remove dcos --yes');
    server.clear();
    server.settings.frameworkId = 'another-0001';
    await addUnnamed(at, 'dcos', fieldsAt(server.address), [
      [/This address had another cluster, "dcos".*: /, 'it replaces dcos'],
    ]);
    await assertHasKeptSettings(at, 'dcos');
    assert.match(await run('status dcos', 4), /not restorable/i);
  });
});
