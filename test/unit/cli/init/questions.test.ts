import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { type Cli, createCli } from '../../../../src/cli/cli';
import { terminalCaller } from '../../../../src/cli/init/terminalCaller';
import { addLocation } from '../../../../src/flows/copies/addLocation';
import type { ClusterConfig } from '../../../../src/core/config/parse';
import { recover } from '../../../../src/flows/setup/recover';
import { noteSecrets } from '../../../../src/cli/init/noteSecrets';
import type { Services } from '../../../../src/cli/services';
import { askForFolders } from '../../../../src/cli/terminal/folderQuestions';
import { askYesOrNo, ONLY_YES_AGREES } from '../../../../src/cli/terminal/questions';
import { enteredKeys } from '../../../../src/core/copies/bucketKeys';
import type { PlanLine } from '../../../../src/core/model/plan';
import { blocker, info } from '../../../../src/core/model/planLines';
import { runInit } from '../../../../src/cli/commands/init/runInit';
import { consul } from '../../../../src/systems/consul/definition';
import { dcos } from '../../../../src/systems/dcos/definition';
import { temporaryFolder } from '../../../programs/folders';
import { cluster, NOW } from '../mocks';

const BUCKET = 's3://backups/shop';
const VARIABLE = 'CLUSTER_BACKUP_SECRET_PW';

/** A terminal in which each answer is typed at the next prompt. Only the location `BUCKET` passes its test. */
function typing(typed: string[], { env = {}, awaitsRestore = false, lacksKeys = false } = {}) {
  const [stdin, stderr] = [new PassThrough(), new PassThrough()];
  let shown = '';
  stderr.setEncoding('utf8').on('data', (chunk: string) => {
    shown += chunk;
    if (/: (\p{Cc}\[\d+G)?$/u.test(chunk) && typed.length > 0)
      setImmediate(() => stdin.write(`${typed.shift() ?? ''}\r`));
  });
  const isTerminal = { stdin: true, stdout: true, stderr: true };
  const terminal = { stdout: stderr, stderr, stdin: () => stdin, isTerminal, env, cwd: '/' };
  const services = {
    clock: { now: () => NOW },
    lacksBucketKeys: () => Promise.resolve(lacksKeys),
    openFolder: () =>
      Promise.resolve({
        records: { takeover: { read: () => Promise.resolve({ awaitsRestore }) } },
      }),
  } as unknown as Services;
  const testLocation = ({ at }: { at: string }) =>
    at === BUCKET
      ? Promise.resolve({ note: 'A note.' })
      : Promise.reject(new Error('No such bucket.'));
  const resolveAddress = ({ address }: { address: string }) => Promise.resolve(address);
  const clusterBackups = () => Promise.resolve({ backups: [] });
  const { signal } = new AbortController();
  const cli = {
    ...createCli({ ...terminal, columns: () => 80 }, services, {}, signal, []),
    operations: () => Promise.resolve({ testLocation, resolveAddress, clusterBackups }),
    configuration: () => Promise.resolve({ clusters: [cluster()] }),
  } as unknown as Cli;
  return { cli, shown: () => shown };
}

describe('A question that takes yes or no', () => {
  const answer = (typed: string[], rules: Parameters<typeof askYesOrNo>[2]) =>
    askYesOrNo(typing(typed).cli, 'Continue?', rules);

  it('takes Enter as its caller states, and is repeated after a typo', async () => {
    assert.equal(await answer([''], { enterMeans: 'yes' }), true);
    assert.equal(await answer([''], { enterMeans: 'no' }), false);
    assert.equal(await answer(['yse', 'Y'], { enterMeans: 'no' }), true);
    assert.equal(await answer(['on', 'n'], { enterMeans: 'yes' }), false);
  });

  it('accepts a risk only with yes', async () => {
    assert.equal(await answer([' Yes'], ONLY_YES_AGREES), true);
    assert.equal(await answer([''], ONLY_YES_AGREES), false);
    assert.equal(await answer(['yse', 'y'], ONLY_YES_AGREES), false);
  });
});

function offerLocation(cli: Cli, config: ClusterConfig) {
  const caller = terminalCaller(cli, config.file);
  return addLocation({ ...caller, ...caller.locationPrompts(config) }, config);
}

describe('The questions of init', () => {
  const encryption = { passphrase: { secret: 'pw' } };
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let file: string;
  const entry = async () =>
    (JSON.parse(await readFile(file, 'utf8')) as { clusters: { prod: object } }).clusters.prod;
  beforeEach(async () => {
    folder = await temporaryFolder('init');
    file = join(folder.path, 'cluster-backup.jsonc');
    await writeFile(file, '{ "clusters": { "prod": { "policy": { "retries": 1 } } } }');
  });
  afterEach(() => folder.remove());

  it('blame --json only if it was given', async () => {
    const cli = { ...typing([]).cli, interactive: false };
    await assert.rejects(runInit(cli, 'c', {}), /need a terminal\.$/);
    await assert.rejects(runInit({ ...cli, argv: ['--json'] }, 'c', {}), /with --json/);
  });

  it('add only a location that passes its test', async () => {
    const { cli, shown } = typing(['no', 'nas:x', '/vault/in', 's3://other', BUCKET]);
    await offerLocation(cli, cluster({ file, encryption }));
    assert.match(
      shown(),
      /press Enter[^]*rclone:nas:x[^]*outside the backup[^]*No such bucket[^]*A note/,
    );
    assert.deepEqual(await entry(), { policy: { retries: 1 }, copies: [BUCKET] });
  });

  it('say nothing about a passphrase whose variable is set', () => {
    const { cli, shown } = typing([], { env: { [`${VARIABLE}_FILE`]: '/secret' } });
    noteSecrets(cli, cluster({ encryption }), consul);
    assert.equal(shown(), '');
  });

  it('say that the passphrase of DC/OS encrypts only its exports', () => {
    const { cli, shown } = typing([]);
    noteSecrets(
      cli,
      cluster({ encryption, connection: { address: 'https://dcos.example.com' } }),
      dcos,
    );
    assert.match(shown().replace(/\s+/g, ' '), /open the exports.*not encrypt.*on the platform/);
  });

  it('ask for the keys that a bucket lacks, and keep its address', async () => {
    const { cli, shown } = typing([BUCKET, 'an ID', 'a secret key'], { lacksKeys: true });
    try {
      await offerLocation(cli, cluster({ file, encryption }));
      const keys = { accessKeyId: 'an ID', secretAccessKey: 'a secret key' };
      assert.deepEqual(Object.values(enteredKeys.current), [keys]);
    } finally {
      enteredKeys.current = {};
    }
    assert.doesNotMatch(shown(), /a secret key/);
    assert.deepEqual(await entry(), { policy: { retries: 1 }, copies: [BUCKET] });
  });

  it('never shorten an address further down', async () => {
    const furtherDown = ['s3://b/one?endpoint=https://h', 's3://b/two?endpoint=https://h'];
    const findClustersAt = () => Promise.resolve({ clusters: [], furtherDown });
    const cli = { ...typing([]).cli, operations: () => Promise.resolve({ findClustersAt }) };
    const recovery = recover({
      ...terminalCaller(cli as unknown as Cli, file, false),
      atLocation: (list) => list('s3://b'),
      chooseClusters: () => assert.fail(),
      confirm: () => assert.fail(),
    });
    await assert.rejects(recovery, {
      next: `There are backups further down. Use '${furtherDown.join("', '")}'.`,
    });
  });
});

describe('The question for a project’s folder', () => {
  const answer = 'folder:/old/shop' as const;
  function planOf(lacksParent: boolean, to?: string): { cluster: string; items: PlanLine[] } {
    const value = to?.startsWith('/') ? { value: to } : undefined;
    const questions = [{ answer, title: '', folder: { path: '/old/shop', lacksParent }, ...value }];
    const refused = to && !value ? [blocker('swarm.badFolder', 'Not absolute', '')] : [];
    return { cluster: 'prod', items: [...refused, info('swarm.folders', '', '', { questions })] };
  }
  const ask = async (cli: Cli, lacksParent: boolean) => {
    const replan = (all: Record<string, string>) => Promise.resolve(planOf(false, all[answer]));
    return (await askForFolders(cli, planOf(lacksParent), {}, replan)).answers;
  };

  it('is not asked on the same machine', async () => {
    assert.deepEqual(await ask(typing(['/new']).cli, false), {});
  });

  it('is asked again after a refused path, if the parent is missing', async () => {
    const { cli, shown } = typing(['shop', '/new']);
    assert.deepEqual(await ask(cli, true), { [answer]: '/new' });
    assert.match(shown(), /Not absolute[^]*\[\/old\/shop\]/);
  });

  it('is asked after init --from, and Enter keeps the folder', async () => {
    const { cli, shown } = typing([''], { awaitsRestore: true });
    assert.deepEqual(await ask(cli, false), {});
    assert.match(shown(), /Restore the project to \[\/old\/shop\]/);
  });
});
