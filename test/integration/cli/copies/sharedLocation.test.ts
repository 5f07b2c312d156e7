import assert from 'node:assert/strict';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { userFolders } from '../../../../src/host/environment/userFolders';
import { openNewClusters } from '../../../../src/runtime/storage/newClusters';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { IncrementalSite } from '../../incremental/support/incrementalSite';
import { CliWorkspace } from '../support/cliWorkspace';
import { onTerminal } from '../support/onTerminal';
import { outputSchemas } from '../support/outputSchemas';

const PASSPHRASES = { web1: 'the passphrase of web1', web2: 'the passphrase of web2' };

// One engine plays each machine in turn.
describe('Two machines with the same cluster name and location', function () {
  this.timeout(300_000);
  useQuickResticKeys();
  let site: IncrementalSite;
  let location: string;
  let web2: CliWorkspace;
  const newest = { web1: '', web2: '' };

  async function machine(name: string, KEY: string) {
    const at = new CliWorkspace(join(site.fixture.folder, name), {
      KEY,
      CLUSTER_BACKUP_MACHINE: name,
    });
    await mkdir(at.folder);
    return at;
  }
  async function configured(name: string, passphrase: string) {
    const at = await machine(name, passphrase);
    const encryption = { passphrase: { env: 'KEY' } };
    const storage = {
      incremental: true,
      encryption,
      copies: [location],
      policy: { manualCount: 1 },
    };
    await at.configure({ docker: { system: 'docker', host: site.engine.host, ...storage } });
    return at;
  }
  async function said(at: CliWorkspace, ...args: string[]) {
    const { out, err } = await at.run(args);
    return (err + out).replace(/\s+/g, ' ');
  }
  const backUp = async (at: CliWorkspace) =>
    outputSchemas.create.parse(await at.json(['backup', 'docker'])).backup.manifest.id;
  const listedIds = async (at: CliWorkspace) => (await at.run(['list', '--quiet'])).out.trim();
  const init = () => ['init', '--from', location, '--passphrase-env=KEY', '--same-connection'];

  before(async () => {
    site = await IncrementalSite.make();
    location = join(site.fixture.folder, 'copies');
    await site.inVolume('data', 'echo web1 > file');
    newest.web1 = await backUp(await configured('web1', PASSPHRASES.web1));
    await site.engine.docker('volume', 'rm', 'data');
    await site.inVolume('other', 'echo web2 > file');
    web2 = await configured('web2', PASSPHRASES.web2);
    assert.match(await said(web2, 'status'), /was made by another machine, \S+@web1/);
    await openNewClusters(userFolders(web2.environment()).state, web2.backupFolder).add('docker');
    await backUp(web2);
    newest.web2 = await backUp(web2);
    await web2.json(['prune', 'docker', '--yes']);
  });
  after(() => site.remove());

  it("lists a machine's own backups, and names the others", async () => {
    const listed = await said(web2, 'list');
    assert.match(listed, /Not listed: 1 backup of \S+@web1/);
    assert.ok(!listed.includes(newest.web1));
    assert.match(await said(web2, 'list', '--copies', location), /MACHINE.*@web2.*@web1/);
    assert.match(await said(web2, 'show', newest.web2), /Made on:? \S+@web2/);
  });

  it("warns before another machine's data replaces live data", async () => {
    await site.inVolume('data', 'echo live > file');
    const args = ['restore', newest.web1, '--conflict=replace', '--dry-run'];
    const { out, err } = await web2.run(args, { KEY: PASSPHRASES.web1 });
    assert.match(out + err, /This is a backup of another machine, \S+@web1/);
    await site.engine.docker('volume', 'rm', 'data');
    assert.doesNotMatch((out + err).replace(/\s+/g, ' '), /has no backups of/);
  });

  it('refills a lost backup folder with its own backups, also under a new host name', async () => {
    await rm(web2.backupFolder, { recursive: true });
    await web2.json(['repair', '--refill', '--yes'], { CLUSTER_BACKUP_MACHINE: 'renamed' });
    assert.equal(await listedIds(web2), newest.web2);
  });

  it('asks which machine to recover', async () => {
    const at = await machine('asked', PASSPHRASES.web1);
    const { text } = await onTerminal(at, `cluster-backup ${init().join(' ')} --test`, [
      [/@web1.*newest: [^]*@web2.*newest: [^]*Select the machine/, ''],
      [/to recover: /, '1'],
      [/Backup folder \(/, ''],
      [/Add "docker"/, ''],
      [/Show the plan/, 'no'],
    ]);
    assert.match(text, /Enter a number from 1 to 2/);
    assert.equal(await listedIds(at), newest.web1);
  });

  it('needs no option in a script, where the restored backup decides', async () => {
    const at = await machine('script', PASSPHRASES.web2);
    await at.json([...init(), '--test', '--yes']);
    assert.match(await said(at, 'restore', 'docker', '--yes'), /2 machines have backups/);
    assert.match(await said(at, 'repair', '--refill', '--yes'), /2 machines have backups/);
    await site.engine.docker('volume', 'rm', 'other');
    await at.json(['restore', newest.web2, '--yes']);
    assert.match(await said(at, 'list'), /Not listed: 1 backup of \S+@web1/);
  });

  it('recovers the named machine, and continues its line', async () => {
    const web3 = await machine('web3', PASSPHRASES.web1);
    assert.match(await said(web3, ...init(), '--machine=web9'), /no backup of the machine web9/);
    await web3.json([...init(), '--machine=web1', '--yes']);
    await web3.json(['restore', 'docker', '--yes']);
    await site.inVolume('data', 'grep web1 file');
    const id = await backUp(web3);
    const web4 = await machine('web4', PASSPHRASES.web1);
    await web4.json([...init(), '--machine=web3', '--yes']);
    assert.match(await listedIds(web4), new RegExp(`^${id}[^]*${newest.web1}$`));
  });
});
