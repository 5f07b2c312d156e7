import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { onTerminal } from '../cli/support/onTerminal';
import { ComposeMachine } from './support/composeMachine';
import { ONLY_ADD } from '../cli/support/setupAnswers';

const SHOP = `services:
  web:
    image: shell:1
    command: sleep 1000
    stop_grace_period: 0s
    volumes: ['./files:/files', '../films:/films:ro', '../photos:/photos']
`;

const listing = z.object({
  folders: z.array(
    z.strictObject({
      node: z.string(),
      path: z.string(),
      isFile: z.boolean(),
      users: z.array(z.string()),
      project: z.string().optional(),
      state: z.enum(['included', 'excluded', 'undecided']),
      reason: z.enum(['outside', 'large']).optional(),
      size: z.strictObject({ bytes: z.number(), isPartial: z.boolean() }).optional(),
    }),
  ),
});
const verdicts = z.object({
  clusters: z.array(
    z.object({ verdict: z.object({ reasons: z.array(z.object({ code: z.string() })) }) }),
  ),
});

describe('Deciding on mounted folders in the command line', () => {
  let machine: ComposeMachine;
  let at: CliWorkspace;
  const init = () => `init shop --no-encrypt --system docker --set host=${machine.engine.host}`;
  const configure = (more: object = {}) =>
    at.configure({ shop: { system: 'docker', host: machine.engine.host, ...more } });
  const statesIn = (document: unknown) => listing.parse(document).folders.map(({ state }) => state);
  const reasons = async () =>
    verdicts
      .parse(JSON.parse((await at.run(['status', '--json'])).out))
      .clusters.flatMap(({ verdict }) => verdict.reasons.map(({ code }) => code));

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.write({ 'shop/files/a': 'a', 'films/b': 'b', 'photos/c': 'c'.repeat(2e6) });
    await machine.up('shop', SHOP);
  });
  beforeEach(async () => {
    at = new CliWorkspace(join(machine.site.folder, 'cli'));
    await rm(at.folder, { recursive: true, force: true });
    await at.configure({});
  });
  after(() => machine.remove());

  it('leads from a backup with a warning to a restorable cluster', async () => {
    const added = await at.run([...init().split(' '), '--json']);
    assert.equal(added.code, 0, added.err);
    assert.deepEqual(statesIn(JSON.parse(added.out)), ['undecided', 'undecided', 'included']);
    assert.match(added.err, /lack 2 folders.*cluster-backup manage folders shop/);

    const first = await at.run(['backup', 'shop']);
    assert.equal(first.code, 4, first.err);
    assert.match(
      first.err,
      /Not backed up: \S+films, \S+photos\. Run "cluster-backup manage folders shop"/,
    );
    assert.match(first.out, /verified, WITHOUT 2 folders/);
    assert.deepEqual(await reasons(), ['foldersUndecided']);

    const choice = ['--include', machine.path('photos'), '--exclude', 'films/'];
    const states = statesIn(await at.json(['manage', 'folders', 'shop', ...choice]));
    assert.deepEqual(states, ['excluded', 'included', 'included']);
    assert.match(await readFile(at.config, 'utf8'), /^\/\/ Made by a test/);
    assert.deepEqual(await reasons(), ['foldersPending']);

    await at.json(['backup', 'shop']);
    assert.deepEqual(await reasons(), []);
  });

  it('says that a requested file was excluded, but not that a mistyped one was', async () => {
    const include = [machine.path('films'), machine.path('photos')];
    await configure({ folders: { include, exclude: ['a'] } });
    await at.json(['backup', 'shop']);
    const inBackup = (path: string) => `folder/node1${machine.path(path)}`;
    for (const command of ['export shop saved --only', 'cat shop', 'ls shop']) {
      const { code, err } = await at.run([...command.split(' '), inBackup('shop/files/a')]);
      assert.equal(code, 2, err);
      assert.match(err, /excluded.*\[contents\.notThere\]/, command);
    }
    const mistyped = await at.run(['cat', 'shop', inBackup('films/bb')]);
    assert.match(mistyped.err, /contents\.notThere/);
    assert.doesNotMatch(mistyped.err, /excluded/);
  });

  it('asks in a terminal until each folder is decided', async () => {
    const line = `cluster-backup ${init()} && cluster-backup manage folders shop && cluster-backup manage folders shop`;
    const { code, text } = await onTerminal(at, line, [
      [/Folders +3 folders backed up[^]*values of secrets[^]*change it \[1\]: /, 'folders'],
      [/Back up \S+films .*\[yes\]: /, 'no'],
      [/Back up \S+photos \(2\.0\d MB\).*\[yes\]: /, 'later'],
      [/Back up \S+ .*\[yes\]: /, ''],
      ...ONLY_ADD,
      [/Back up \S+photos .*\[yes\]: /, ''],
    ]);
    assert.equal(code, 0, text);
    assert.match(text.replace(/\s+/g, ' '), /1 folder left out and 1 folder not backed up/);
    assert.equal(text.match(/yes, no or later/g)?.length, 4, text);
    const states = statesIn(await at.json(['manage', 'folders', 'shop']));
    assert.deepEqual(states, ['excluded', 'included', 'included']);
  });

  it('keeps a folder included after a backup that did not have it', async () => {
    await configure({ folders: { include: [machine.path('photos')], exclude: ['films/'] } });
    await at.json(['backup', 'shop']);
    await configure({ folders: { exclude: ['films/', 'photos/'] } });
    await at.json(['backup', 'shop']);
    await configure({ folders: { exclude: ['films/'] } });
    const states = statesIn(await at.json(['manage', 'folders', 'shop']));
    assert.deepEqual(states, ['excluded', 'included', 'included']);
  });

  it('reports undecided folders in the log of the agent, and in its notifications', async () => {
    const told = join(at.folder, 'told');
    const notices = [
      {
        command: ['sh', '-c', 'echo "$CLUSTER_BACKUP_EVENT $CLUSTER_BACKUP_MESSAGE" >> "$0"', told],
      },
    ];
    await configure({ policy: { schedules: [{ interval: '1d', count: 2 }], notices } });
    const { out, err } = await at.run(['agent', '--once']);
    assert.match(out + err, /lacks 2 folders.*films.*cluster-backup manage folders shop/);
    assert.match(await readFile(told, 'utf8'), /^verdictWorse .*At risk.*films/);
  });

  it('stores a choice for a cluster that does not respond, but none for a skipped path', async () => {
    await configure({ host: `unix://${join(at.folder, 'none.sock')}` });
    const refused = await at.run([
      'manage',
      'folders',
      'shop',
      '--include',
      '/mnt',
      '--include',
      '/proc',
    ]);
    assert.equal(refused.code, 2);
    assert.match(refused.err, /\/proc is never backed up, because/);
    assert.doesNotMatch(await readFile(at.config, 'utf8'), /"\/mnt"/);
    const stored = await at.run(['manage', 'folders', 'shop', '--include', '/mnt']);
    assert.equal(stored.code, 0, stored.err);
    assert.match(stored.err, /The folders could not be listed/);
    assert.match(await readFile(at.config, 'utf8'), /"\/mnt"/);
  });
});
