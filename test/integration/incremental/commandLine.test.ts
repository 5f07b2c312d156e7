import assert from 'node:assert/strict';
import { readdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { loadEncryptor } from '../../../src/runtime/cluster/createClusterDependencies';
import type { Check } from '../../../src/cli/doctor/check';
import type { BackupDocument } from '../../../src/cli/lookup/backupOutput';
import { readPassword } from '../../../src/restic/passwords';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { onTerminal } from '../cli/support/onTerminal';
import { IncrementalSite, NEVER } from './support/incrementalSite';
import { previousValuesVariable } from '../../../src/core/config/secrets';
import { printedBlock } from '../../support/printedCommands';
import { runPrinted } from '../cli/support/docsCommands';
import { ONLY_ADD } from '../cli/support/setupAnswers';

const OLD = 'the first passphrase';
const NEW = 'the second passphrase';

describe('An incremental cluster on the command line @repeatable', () => {
  let site: IncrementalSite;
  let at: CliWorkspace;
  let copies: string;

  const configure = (fields: object = {}) =>
    at.configure({
      prod: {
        system: 'docker',
        host: site.engine.host,
        incremental: true,
        encryption: { passphrase: { env: 'KEY' } },
        copies: [{ to: copies }],
        ...fields,
      },
    });
  const list = async () =>
    ((await at.json(['list', 'prod'])) as { backups: BackupDocument[] }).backups;
  const repositories = (root = at.backupFolder) => join(root, 'prod', 'restic');

  async function opens(root: string, passphrase: string): Promise<boolean> {
    const [name = ''] = await readdir(repositories(root));
    const keys = { encryptor: await loadEncryptor(), decryption: { passphrase } };
    return readPassword(join(repositories(root), name), keys, NEVER).then(Boolean, () => false);
  }

  async function doctor(env: Record<string, string> = {}) {
    const { checks } = JSON.parse((await at.run(['status', '--deep', '--json'], env)).out) as {
      checks: Check[];
    };
    return checks.filter(({ what }) => what === 'incremental' || what === 'restore');
  }

  before(async () => {
    site = await IncrementalSite.make();
    at = new CliWorkspace(join(site.fixture.folder, 'cli'), { KEY: OLD });
    copies = join(site.fixture.folder, 'copies');
    await site.inVolume('data', `truncate -s 1100MB file; mkdir ${copies}`);
    await site.engine.docker('run', '-d', '-v', 'data:/data', 'shell:1', 'sleep', '1000');
  });
  after(() => site.remove());

  it('is proposed by init for large data', async () => {
    const address = ['--system', 'docker', '--set', `host=${site.engine.host}`];
    await at.configure({});
    const { err } = await at.run(['init', 'plain', '--no-encrypt', ...address], { PATH: '' });
    assert.match(err, /1\.10 GB[^]*manage allow plain incremental/);
    await at.configure({});
    const { text } = await onTerminal(
      at,
      `cluster-backup init prod --encrypt ${address.join(' ')}`,
      ONLY_ADD,
    );
    assert.match(text, /Large data +in incremental backups/);
    assert.match(await readFile(at.config, 'utf8'), /"incremental": true/, text);
  });

  it('is proposed by status after a large backup in one file, and is turned on as printed', async () => {
    const other = new CliWorkspace(join(site.fixture.folder, 'other'), at.env);
    const entry = { system: 'docker', host: site.engine.host };
    const turnOn = ['manage', 'allow', 'prod', 'incremental'];
    await other.configure({ prod: { ...entry, encryption: 'none' } });
    assert.match((await other.run(turnOn)).err, /need a passphrase[^]*passphrase prod --turn-on/);
    await other.configure({ prod: { ...entry, encryption: { passphrase: { env: 'KEY' } } } });
    assert.match((await other.run(turnOn, { PATH: '' })).err, /manage get-restic/);

    await other.json(['backup', 'prod']);
    const { code, err } = await other.run(['status']);
    assert.equal(code, 0, err);
    assert.equal(err.match(/reads the whole backup, which has 1\.10 GB/g)?.length, 1, err);
    const printed = printedBlock('docs/incremental.md', 'Turn them on');
    assert.ok(err.replace(/\s+/g, ' ').includes(printed.trim()), err);
    await runPrinted(other, [printed]);
    assert.match(await readFile(other.config, 'utf8'), /"incremental": true/);
    assert.doesNotMatch((await other.run(['status'])).err, /whole backup/);
  });

  it('offers a person one longer pause, and shows both sizes', async () => {
    await site.inVolume('data', 'truncate -s 210MB file');
    await configure({ timeouts: { pause: 1 } });
    const create = ['backup', 'prod', '--mode', 'consistent'];
    const script = await at.run(create);
    assert.match(script.err, /--answer pause=3[^]*not fully consistent/);
    assert.match(script.out, /21\d\S* MB, 1\S* MB added/);
    const { text } = await onTerminal(at, `cluster-backup ${create.join(' ')}`, [
      [/Pause once[^]*Enter to skip/, '300'],
    ]);
    assert.deepEqual(
      (await list()).map(({ manifest }) => manifest.readLive),
      [undefined, ['volume/node1/data']],
      text,
    );
    await at.json([...create, '--dry-run', '--answer', 'pause=300']);
    assert.match((await at.run(['list'])).out, /size +added[^]* 21\d\S* MB +1\S* MB/i);
    await site.inVolume('data', 'truncate -s 22MB file');
  });

  it('is re-encrypted with its passwords, also where a backup is only a copy', async () => {
    const [newest, oldest] = await list();
    await at.json(['manage', 'delete', oldest?.manifest.id ?? '', '--yes']);
    at.env['KEY'] = NEW;
    const args = [
      'manage',
      'passphrase',
      'prod',
      '--encrypt-again',
      '--yes',
      '--passphrase-env',
      'OLD',
    ];
    const { code, out, err } = await at.run(args, { OLD });
    assert.equal(code, 0, err);
    assert.match(out, /1 backup and 2 copies/);
    assert.match(err, /next incremental backup .* starts a new repository/);
    const { version, incremental } = (await list())[0]?.manifest ?? {};
    assert.deepEqual([version, incremental], [3, newest?.manifest.incremental]);
    for (const root of [at.backupFolder, copies])
      assert.deepEqual([await opens(root, OLD), await opens(root, NEW)], [false, true], root);
  });

  it('warns at the first backup with a new passphrase, and starts a new repository on request', async () => {
    await configure({ copies: undefined });
    await at.json(['backup', 'prod']);
    Object.assign(at.env, { KEY: 'the third passphrase', [previousValuesVariable('KEY')]: NEW });
    assert.match((await at.run(['backup', 'prod'])).err, /Whoever had the previous passphrase/);
    await runPrinted(at, [printedBlock('docs/incremental.md', 'Change the passphrase')]);
    await at.json(['backup', 'prod']);
    assert.equal((await readdir(repositories())).length, 3);
  });

  it('starts a new repository after the passphrase was changed by the command', async () => {
    at.env['KEY'] = 'the fourth passphrase';
    const change = ['manage', 'passphrase', 'prod', '--change', '--passphrase-env', 'OLD'];
    await at.json(change, { OLD: 'the third passphrase' });
    assert.doesNotMatch((await at.run(['backup', 'prod'])).err, /Whoever had/);
    assert.equal((await readdir(repositories())).length, 4);
  });

  it('has its data read by the agent, although the policy has no "verify"', async () => {
    await configure({ copies: undefined, policy: { manualCount: 9 } });
    const areRead = async () =>
      (await list()).map(({ manifest }) => manifest.verification?.dataRead !== undefined);
    assert.equal((await areRead())[0], false);
    const { code, err } = await at.run(['agent', '--once']);
    assert.equal(code, 0, err);
    assert.deepEqual(new Set(await areRead()), new Set([true]));
    assert.match(
      await runPrinted(at, [printedBlock('docs/incremental.md', 'Verify and repair')]),
      /No backups are due/,
    );
    await configure({ copies: undefined });
  });

  it('is checked by doctor', async () => {
    assert.deepEqual(
      (await doctor()).map(({ state }) => state),
      ['ok', 'ok'],
    );
    assert.match((await doctor({ PATH: '' }))[0]?.next ?? '', /Install restic/);
    for (const name of await readdir(repositories()))
      await rename(join(repositories(), name, 'keys'), join(at.folder, name));
    assert.equal((await doctor())[1]?.state, 'bad');
  });

  it('gets units that name restic and the keys of its bucket', async () => {
    await configure({ incremental: { repository: 's3://data/prod' } });
    for (const kind of ['systemd', 'swarm', 'kubernetes', 'dockerfile']) {
      const { out, err } = await at.run(['agent', 'unit', kind]);
      // The image has restic, so the units that use it need not name it.
      if (kind === 'systemd' || kind === 'dockerfile') assert.match(out, /restic.0\.18/, err);
      if (kind !== 'dockerfile') assert.match(out, /keys for the data at s3:..data.prod/);
    }
  });
});
