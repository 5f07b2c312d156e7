import assert from 'node:assert/strict';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { createOperations } from '../../../src/runtime/operations';
import type { RunContext } from '../../../src/core/ports';
import type { HistoryMatch } from '../../../src/core/search/searchResults';
import { findOnPath, run } from '../../programs/processes';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { PASSPHRASE } from '../swarm/support/swarmFixture';
import { IncrementalSite, type MadeIncremental } from './support/incrementalSite';

const ODD_FILES = String.raw`
mkdir -p empty deep/er $'dir\xfe' logs cache
echo 'needle one' > deep/er/note; touch -d @1700000000.9 deep/er/note
echo 'needle linked' > a; ln a b; ln -s a soft; mkfifo pipe; : > nothing
echo lines > $'a\nb'; echo glob > 'g[1]*?\'; echo umlaut > ü; printf '\0needle' > binary
echo first > $'x\xe9'; echo second > $'x\xe8'; echo inner > $'dir\xfe/in'
echo log > logs/1.log; ln logs/1.log z; echo cached > cache/c
chown 12:34 a; chmod 4751 a`;
const VOLUME = 'volume/node1/odd';
const NOTE = `${VOLUME}/deep/er/note`;
const decryption = { passphrase: PASSPHRASE };
const all = { limit: Infinity, secrets: false };

describe('looking into incremental backups', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  let operations: ReturnType<typeof createOperations>;
  let context: RunContext;
  let oneFile: SourceRef;
  let first: MadeIncremental;
  let second: MadeIncremental;
  let path: string | undefined;
  let mounted: string;
  const sessions: number[] = [];

  const inFixture = (name: string) => join(site.fixture.folder, name);
  const side = (source: SourceRef) => ({ source, decryption });
  const location = () => ({ backupFolder: inFixture('vault'), cluster: 'prod', decryption });
  const ls = (source: SourceRef, path: string) =>
    operations.contentsFolder({ ...side(source), path }, context);
  const open = async (source: SourceRef) => {
    const session = await operations.contentsOpen(side(source), context);
    sessions.push(session);
    return session;
  };
  const cat = async (session: number, path: string) =>
    String((await operations.contentsRead({ session, path, secrets: false }, context)).bytes);
  const countChanges = () => {
    const before = first.ref.id;
    const after = second.ref.id;
    return operations.contentsChanges(
      { ...location(), pairs: [{ before, after }], read: [before, after] },
      context,
    );
  };
  /** Returns the paths that restic has dumped since the last call. */
  const dumped = async () => {
    const calls = await readFile(inFixture('calls'), 'utf8');
    await writeFile(inFixture('calls'), '');
    return [...calls.matchAll(/ dump --no-lock \w+ (.*)/g)].map(([, one]) => one);
  };

  before(async () => {
    site = await IncrementalSite.make();
    const { fixture, engine } = site;
    context = fixture.context({});
    operations = createOperations({
      activities: inFixture('activities'),
      by: 'test',
      env: {},
      state: fixture.state,
    });
    const recorder = `#!/bin/sh\necho "$*" >> '${inFixture('calls')}'\nexec '${findOnPath('restic')}' "$@"\n`;
    await writeFile(inFixture('restic'), recorder, { mode: 0o700 });
    path = process.env['PATH'];
    process.env['PATH'] = [fixture.folder, path].join(delimiter);

    mounted = join(engine.folder, 'browsed');
    await mkdir(join(mounted, 'si[t]e'), { recursive: true });
    await run('bash', ['-ec', `${ODD_FILES}; echo single > ../app.conf`], {
      cwd: join(mounted, 'si[t]e'),
    });
    await site.inVolume('odd', ODD_FILES);
    const mounts = [
      'odd:/odd',
      'void:/void',
      `${mounted}/si[t]e:/site`,
      `${mounted}/app.conf:/conf`,
    ];
    const flags = [
      '--name=app',
      '--label=cluster-backup.dump=echo rows',
      ...mounts.map((one) => `--volume=${one}`),
    ];
    await engine.docker('run', '-d', ...flags, 'shell:1', 'sleep', '10000');
    const folders = { include: [mounted], exclude: ['*.log', 'cache/'] };
    site.configure({ folders, incremental: false });
    oneFile = await fixture.backUp(site.cluster);
    site.configure({ folders });
    first = await site.backUp({ mode: 'live' });
    await site.inVolume(
      'odd',
      `echo 'needle two' > deep/er/note; touch -d @1700000000.9 deep/er/note; chmod 600 ü; rm soft`,
    );
    second = await site.backUp({ mode: 'live' });
  });

  after(async () => {
    process.env['PATH'] = path;
    for (const session of sessions) await operations.contentsClose({ session }, context);
    await site.remove();
    await rm(mounted, { recursive: true });
  });

  it('reads no file to back up, to count changes, to plan an undo, or to list a folder', async () => {
    assert.deepEqual(await countChanges(), [undefined]);
    const cluster = site.fixture.cluster(site.cluster);
    await operations.planUndo(
      { cluster, from: side(first.ref), to: side(second.ref), safetyBackup: false },
      context,
    );
    assert.deepEqual(await ls(first.ref, VOLUME), await ls(oneFile, VOLUME));
    assert.deepEqual(await dumped(), []);
  });

  it('has the same objects, facts, bytes and matches as a backup in one file', async () => {
    const before = await open(oneFile);
    const after = await open(first.ref);
    const inBoth = async <T>(ask: (session: number) => Promise<T>) => {
      const result = await ask(after);
      assert.deepEqual(result, await ask(before));
      return result;
    };
    const { objects } = await inBoth((session) =>
      operations.contentsShare({ session, folder: '', ...all }, context),
    );
    const count = (text: string) => objects.filter((one) => one.text === `${text}\n`).length;
    assert.deepEqual(['second', 'cached', 'single', 'rows'].map(count), [2, 1, 1, 1]);
    const inFiles = await inBoth(async (session) => {
      const { found, left } = await operations.contentsFindInFiles(
        { session, text: 'needle', below: `${VOLUME}/`, ...all },
        context,
      );
      return [...found.map((one) => one.path).sort(), left.binary];
    });
    assert.deepEqual(inFiles, [`${VOLUME}/a`, `${VOLUME}/b`, NOTE, 1]);
    await dumped();
    await inBoth((session) => operations.contentsRead({ session, path: NOTE, ...all }, context));
    assert.deepEqual(await dumped(), ['/data/volume/odd/deep/er/note']);
    assert.equal(await cat(after, `${VOLUME}/x%E9`), 'first\n');
    assert.equal(await cat(after, `${VOLUME}/g[1]*?\\`), 'glob\n');
    await dumped();
    await inBoth((session) =>
      operations.contentsSave({ session, path: VOLUME, into: inFixture(`${session}`) }, context),
    );
    assert.deepEqual(await dumped(), ['/data/volume/odd']);
    await run('diff', ['-r', inFixture(`${before}`), inFixture(`${after}`)]);
    assert.deepEqual(await operations.contentsCompare({ before, after, ...all }, context), {
      differences: [],
      notCompared: 0,
    });
  });

  it('finds a change with the same size and time, and reads only what has changed', async () => {
    await operations.contentsDiff({ before: side(oneFile), after: side(first.ref) }, context);
    let bytes = 0;
    const counting = site.fixture.context({
      progress: ({ phase, total = 0 }) => void (phase === 'Reading the files' && (bytes = total)),
    });
    const { differences } = await operations.contentsDiff(
      { before: side(first.ref), after: side(second.ref) },
      counting,
    );
    assert.deepEqual(
      differences.map((one) => `${one.change} ${one.path}`),
      [`changed ${NOTE}`, `removed ${VOLUME}/soft`, `changed ${VOLUME}/ü`],
    );
    assert.equal(bytes, 'needle two\numlaut\nrows\n'.length);
    assert.deepEqual(await countChanges(), [{ added: 0, removed: 1, changed: 2 }]);
    const now = { cluster: site.fixture.cluster(site.cluster) };
    const live = await operations.contentsDiff({ before: side(second.ref), after: now }, context);
    assert.deepEqual(live.differences, []);
    const pair = { before: await open(oneFile), after: await open(second.ref), path: NOTE };
    assert.equal((await operations.contentsVersions(pair, context)).isSame, false);
  });

  it('shows the history of a file, and finds a text in all backups', async () => {
    const { versions } = await operations.contentsHistory(
      { ...location(), path: NOTE, texts: true },
      context,
    );
    assert.deepEqual(
      versions.map(({ shown }) => String(shown?.content?.bytes)),
      ['needle one\n', 'needle two\n'],
    );
    const matches: HistoryMatch[] = [];
    await operations.searchAllBackups(
      {
        clusters: [{ ...location(), system: 'swarm' }],
        text: 'needle two',
        secrets: false,
        onFound: (_, found) =>
          Promise.resolve(void (found.isFinal && matches.push(...found.matches))),
        onNotSearched: () => Promise.resolve(),
      },
      context,
    );
    assert.deepEqual(
      matches.map((one) => one.path),
      [NOTE],
    );
  });

  it('records damage that it finds while a backup is open', async () => {
    const session = await open(second.ref);
    await operations.contentsList({ session, path: VOLUME, ...all }, context);
    await run('bash', ['-ec', 'rm restic/*/data/*/*'], { cwd: site.backups });
    await assert.rejects(cat(session, NOTE), { code: /^restic\./ });
    const { backup } = await site.fixture.open(second.ref);
    assert.equal(backup?.manifest.verification?.result, 'damaged');
  });

  it('says that the repository is missing, and still shows the definitions', async () => {
    for (const name of ['restic', '.notes'])
      await rm(join(site.backups, name), { recursive: true });
    const missing = { code: 'restic.noRepository' };
    const session = await open(first.ref);
    assert.match(await cat(session, VOLUME), /odd/);
    await assert.rejects(cat(session, NOTE), missing);
    await assert.rejects(ls(first.ref, VOLUME), missing);
    const unknown = (await ls(first.ref, '')).filter(({ size }) => size === undefined);
    assert.deepEqual(
      unknown.map((one) => one.path),
      ['dump/', 'folder/', 'volume/'],
    );
    await assert.rejects(
      operations.contentsDiff({ before: side(oneFile), after: side(first.ref) }, context),
      missing,
    );
    const { versions, unread } = await operations.listVersions(
      { ...location(), path: NOTE },
      context,
    );
    assert.deepEqual([versions.length, unread.length], [1, 2]);
  });
});
