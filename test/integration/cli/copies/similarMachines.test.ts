import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { IncrementalSite } from '../../incremental/support/incrementalSite';
import { CLI, CliWorkspace } from '../support/cliWorkspace';
import { outputSchemas } from '../support/outputSchemas';

// One engine plays each machine in turn.
describe('Machines that could be taken for each other', function () {
  this.timeout(300_000);
  useQuickResticKeys();
  let site: IncrementalSite;
  let location: string;
  let count = 0;

  async function machine(host: string) {
    const env = { CLUSTER_BACKUP_MACHINE: host, KEY: 'the passphrase of all machines' };
    const at = new CliWorkspace(join(site.fixture.folder, `machine${count++}`), env);
    await mkdir(at.folder);
    return at;
  }
  async function configure(at: CliWorkspace, name = 'docker', more = {}) {
    const storage = { encryption: 'none', copies: [location], policy: { manualCount: 1 } };
    await at.configure({
      [name]: { system: 'docker', host: site.engine.host, ...storage, ...more },
    });
    return at;
  }
  async function addedByInit(host: string) {
    const at = await machine(host);
    await at.configure({});
    const connection = ['--system=docker', `--set=host=${site.engine.host}`];
    await at.json(['init', 'docker', '--no-encrypt', ...connection]);
    return configure(at);
  }
  async function said(at: CliWorkspace, ...args: string[]) {
    const { out, err } = await at.run(args);
    return (err + out).replace(/\s+/g, ' ');
  }
  const backUp = async (at: CliWorkspace, name = 'docker') =>
    outputSchemas.create.parse(await at.json(['backup', name])).backup.manifest.id;
  const listedIds = async (at: CliWorkspace, ...args: string[]) =>
    (await at.run(['list', '--quiet', ...args])).out.trim().split('\n');
  const copiedIds = async (at: CliWorkspace) =>
    (await said(at, 'list', '--copies', location)).match(/\b[0-9A-Z]{26}\b/g);
  const recovery = () => ['init', '--from', location, `--set=host=${site.engine.host}`, '--yes'];
  async function recoveredIds(name: string, ...args: string[]) {
    const at = await machine('new');
    await at.json([...recovery(), '--test', `--machine=${name}`, ...args]);
    return listedIds(at, 'docker');
  }
  const copiedFiles = async () =>
    (await readdir(location, { recursive: true })).map((name) => join(location, name));

  before(async () => {
    site = await IncrementalSite.make();
  });
  beforeEach(async () => {
    location = join(site.fixture.folder, `copies${count++}`);
    await site.inVolume('data', 'echo first > file');
  });
  after(() => site.remove());

  it('keeps the copies of two clones apart', async () => {
    const storage = { incremental: true, encryption: { passphrase: { env: 'KEY' } } };
    const original = await configure(await machine('web1'), 'docker', storage);
    const inImage = await backUp(original);
    const clone = await machine('web2');
    await cp(original.folder, clone.folder, { recursive: true });
    const ofClone = await backUp(clone);
    await clone.json(['prune', 'docker', '--yes']);
    assert.deepEqual(await copiedIds(clone), [ofClone, inImage]);

    const pack = (await copiedFiles()).find((path) => /\/data\/.*\w{64}$/.test(path)) ?? '';
    const justSent = join(dirname(pack), pack.slice(-64, -8) + '0'.repeat(8));
    await cp(pack, justSent);
    const ofOriginal = await backUp(original);
    await original.json(['prune', 'docker', '--yes']);
    assert.ok(existsSync(justSent), 'The clone may be in the middle of a copy.');
    assert.deepEqual(await copiedIds(clone), [ofOriginal, ofClone]);
    assert.deepEqual(await listedIds(clone), [ofClone]);
    const opening = ['--passphrase-env=KEY', '--same-connection'];
    assert.deepEqual(await recoveredIds('web2', ...opening), [ofClone]);
    const [, copyOfClone = ''] = await listedIds(clone, '--copies', location);
    await clone.json(['verify', copyOfClone, '--passphrase-env=KEY']);
  });

  it('prunes the earlier copies of a renamed machine, but not those of the original of a clone', async () => {
    const original = await configure(await machine(''));
    /** Runs a command on a machine with this host name and network card. */
    function runOn(at: CliWorkspace, host: string, card: number, ...args: string[]): string {
      const script = `hostname ${host}
        ip link add eth0 address 52:54:00:00:00:0${card} type veth peer name cable
        ip address add 10.9.0.${card}/24 dev eth0; ip link set eth0 up; ip link set cable up
        exec "$@"`;
      const { status, stdout, stderr } = spawnSync(
        'unshare',
        ['--uts', '--net', 'sh', '-ec', script, 'sh', process.execPath, CLI, ...args],
        { env: { ...at.environment(), PATH: process.env['PATH'] }, encoding: 'utf8' },
      );
      assert.equal(status, 0, stderr);
      return stdout.trim();
    }
    const inImage = runOn(original, 'web1', 1, 'backup', 'docker', '--quiet');
    const clone = await machine('');
    await cp(original.folder, clone.folder, { recursive: true });
    const ofClone = runOn(clone, 'web2', 2, 'backup', 'docker', '--quiet');
    runOn(clone, 'web2', 2, 'prune', 'docker', '--yes');
    assert.deepEqual(await copiedIds(clone), [ofClone, inImage]);

    const afterRename = runOn(original, 'shop1', 1, 'backup', 'docker', '--quiet');
    runOn(original, 'shop1', 1, 'prune', 'docker', '--yes');
    assert.deepEqual(await copiedIds(original), [afterRename, ofClone]);
  });

  it('prunes the copy of a backup that another user has made in the same backup folder', async () => {
    const at = await configure(await machine('web1'));
    // As with sudo, only the part before the host name differs.
    await at.json(['backup', 'docker'], { CLUSTER_BACKUP_MACHINE: 'other@web1' });
    const newest = await backUp(at);
    await at.json(['prune', 'docker', '--yes']);
    assert.deepEqual(await copiedIds(at), [newest]);
  });

  it('does not accept the empty backup of a replacement that was configured by hand', async () => {
    const good = await backUp(await configure(await machine('web1')));
    await site.inVolume('data', 'rm file');
    const replacement = await configure(await machine('web2'));
    assert.equal((await replacement.run(['backup', 'docker'])).code, 4);
    assert.equal((await replacement.run(['status'])).code, 4);
    assert.ok((await said(replacement, 'list')).includes(good));
    assert.deepEqual(await recoveredIds('web1'), [good]);
  });

  it('does not compare a cluster that the user has called new', async () => {
    await backUp(await configure(await machine('web1')));
    await site.inVolume('data', 'rm file');
    await site.inVolume('other', 'echo second > file');
    const second = await configure(await machine('web2'));
    await second.json(['backup', 'docker', '--new-cluster']);
    await second.json(['status']);
  });

  it('tells a second server with the same name from the first', async () => {
    const first = await backUp(await addedByInit('ubuntu'));
    const manifest = (await copiedFiles()).find((path) => path.endsWith('.manifest.json')) ?? '';
    const text = await readFile(manifest, 'utf8');
    await writeFile(manifest, text.replace(/"id": ?"[0-9a-f]{8}"/, '"id":"11111111"'));
    await site.engine.docker('volume', 'rm', 'data');
    await site.inVolume('other', 'echo second > file');
    const second = await addedByInit('ubuntu');
    assert.doesNotMatch(await said(second, 'status'), /Only the copy|another machine/);
    assert.match(await said(second, 'backup', 'docker'), /also has 1 backup of \S+\/11111111/);
    await second.json(['status']);
    const choices = await said(await machine('new'), ...recovery(), '--test');
    const [name] = /\S+@ubuntu\/11111111/.exec(choices) ?? assert.fail(choices);
    assert.deepEqual(await recoveredIds(name), [first]);
  });

  it("does not rename another machine's cluster", async () => {
    const kept = await backUp(await configure(await machine('web1')));
    const web2 = await configure(await machine('web2'));
    await backUp(web2);
    await backUp(await configure(web2, 'shop'), 'shop');
    assert.deepEqual(await recoveredIds('web1'), [kept]);
  });

  it('keeps two users of one host apart', async () => {
    const other = await configure(await machine('web1'));
    const asNobody = ['--map-user=nobody', process.execPath, CLI, 'backup', 'docker'];
    const { status, stderr } = spawnSync('unshare', asNobody, { env: other.environment() });
    assert.equal(status, 0, stderr.toString());
    const own = await addedByInit('web1');
    await backUp(own);
    await own.json(['prune', 'docker', '--yes']);
    assert.match(await said(own, 'list'), /Not listed: 1 backup of nobody@web1/);
    assert.equal((await recoveredIds('nobody@web1')).length, 1);
  });
});
