import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { withClusterDependencies } from '../../../src/runtime/cluster/createClusterDependencies';
import { covers } from '../../../src/core/backups/covers';
import { compareContents } from '../../../src/core/contents/compare';
import { readLiveContents } from '../../../src/core/operations/liveContents';
import type { BackupScope, Manifest } from '../../../src/core/model/model';
import { backUp } from '../../../src/core/operations/backup/backup';
import { planBackup } from '../../../src/core/operations/backup/planBackup';
import type { Contents, ClusterDependencies } from '../../../src/core/ports';
import { readClusterTree } from '../../../src/systems/docker/browse/clusterTree';
import type { DockerConnections } from '../../../src/systems/docker/cluster/connections';
import { waitFor } from '../../programs/wait';
import { expectStored } from '../../support/expectResult';
import { contentsOf, memoryTempFile } from '../../support/snapshots/reading';
import { ComposeMachine } from './support/composeMachine';

const service = (name: string, volumes: readonly string[]) => `  ${name}:
    image: shell:1
    command: sleep 1000
    stop_grace_period: 0s
    network_mode: none
    volumes: ${JSON.stringify(volumes)}
`;

describe('Backing up mounted folders', () => {
  let machine: ComposeMachine;
  let fields: Record<string, unknown>;
  const context = () => machine.site.context({});
  const id = (name: string) => `folder/node1${machine.path(name)}`;

  /** The backup folder lies in a mounted folder. */
  const withDeps = <T>(run: (deps: ClusterDependencies) => Promise<T>) =>
    withClusterDependencies(
      {
        ...machine.site.cluster(machine.cluster({ fields })),
        backupFolder: machine.path('shop/data/backups'),
      },
      { env: {}, state: machine.site.state },
      machine.site.log,
      run,
    );

  const backup = (mode = 'live', scope?: BackupScope, kind: 'manual' | 'safety' = 'manual') =>
    withDeps(async (deps) => {
      const { manifest } = await expectStored(
        backUp(deps, { mode, scope, origin: { kind } }, context()),
      );
      const bytes = await readFile(join(machine.path('shop/data/backups/prod'), manifest.file));
      return { manifest, contents: await contentsOf(bytes, deps.format), type: deps.definition };
    });

  /** Lists the files of mounted folders, relative to `srv`. */
  async function filesOf(contents: Contents): Promise<string[]> {
    const files: string[] = [];
    for await (const { path, kind } of contents.walk()) {
      if (path.startsWith('folder/')) files.push(`${path.replace(`${id('')}/`, '')} ${kind}`);
    }
    return files.sort();
  }

  const foldersOf = ({ folders = [] }: Manifest) =>
    folders
      .map(
        ({ path, undecided }) =>
          `${path.replace(`${machine.srv}/`, '')} ${undecided ?? 'included'}`,
      )
      .sort();

  beforeEach(async () => {
    machine = await ComposeMachine.make();
    fields = {};
  });
  afterEach(() => machine.remove());

  it('stores what a project mounts once, names the rest, and compares only what it covers', async () => {
    await machine.write({
      'shop/.env': 'PASSWORD=made-up',
      'shop/data/a b:c.jpg': 'photo',
      'shop/data/site.key': 'key',
      'shop/data/inner/row': 'row',
      'shop/data/cache/big': 'cached',
      'shop/data/a.log': 'linked',
      'shop/data/app.env': 'TOKEN=made-up',
      'shop/state.json': '{}',
      'shop/gone/x': 'x',
      'films/one': 'film',
      'disk/far': 'far',
    });
    await machine.sh(`cd shop; mkdir huge; truncate -s 11G huge/video; ln -s /proc proc
      ln data/a.log data/z.txt; mknod data/disk b 8 0; ln -s ../../disk data/away`);
    const socket = createServer().listen(machine.path('shop/app.sock')).unref();
    const mounts = [
      'data',
      'data/inner',
      'data/away',
      'state.json',
      'huge',
      'proc',
      'app.sock',
      '../films',
    ];
    const web = service(
      'web',
      mounts.map((name, at) => `./${name}:/m${at}`),
    );
    await machine.up(
      'shop',
      `services:\n${web}    env_file: data/app.env\n${service('old', ['./gone:/gone'])}`,
    );
    await machine.compose('shop', ['stop', 'old']);
    await machine.sh('rm -r shop/gone');
    const exclude = ['*.log', machine.path('shop/data/cache')];
    fields = { folders: { exclude } };

    const { manifest, contents, type } = await backup();
    assert.deepEqual(await filesOf(contents), [
      'disk/far file',
      'shop/data/a b:c.jpg file',
      'shop/data/away symlink',
      'shop/data/inner/row file',
      'shop/data/site.key file',
      'shop/data/z.txt file',
      'shop/state.json file',
    ]);
    assert.equal(contents.find(id('shop/data/z.txt'))?.size, 'linked'.length);
    assert.deepEqual(foldersOf(manifest), [
      'disk included',
      'films outside',
      'shop/data included',
      'shop/huge large',
      'shop/state.json included',
    ]);
    assert.equal(manifest.incomplete, undefined);
    assert.equal(manifest.counts?.['Folder'], 3);
    const notes = manifest.notes?.join('\n') ?? '';
    assert.match(notes, /shop\/gone on node1 does not exist\. Only stopped containers/);
    assert.match(notes, /look like keys.*shop\/data\/site\.key\./);
    assert.equal(
      await machine.sh('test -e shop/gone || echo missing').then((text) => text.trim()),
      'missing',
    );
    assert.equal(covers(manifest, type, id('shop/data/new')), true);
    assert.equal(covers(manifest, type, id('films/one')), false);

    const { items } = await withDeps((deps) => planBackup(deps, {}, context()));
    const undecided = items.filter(({ code }) => code === 'swarm.undecidedFolders');
    assert.match(
      undecided.map(({ title }) => title).join('\n'),
      /films on node1 \(4 B\).*\n.*huge on node1 \(at least 10/,
    );

    await machine.sh('rm shop/data/site.key');
    fields = { folders: { exclude: [...exclude, '*.jpg'], include: [machine.path('films')] } };
    const live = await withDeps((deps) => readLiveContents(deps, memoryTempFile, context()));
    const { differences } = await compareContents(contents, live, { limit: 100 }, context().signal);
    assert.deepEqual(differences, [
      { change: 'removed', path: id('shop/data/site.key'), kind: 'file' },
    ]);

    const tree = await withDeps(({ adapter }) =>
      readClusterTree(adapter.connections as DockerConnections, context()),
    );
    const shop = tree.flatMap((group) => group.items).find((item) => item.id === 'stack/shop');
    assert.ok(shop?.children?.some((item) => item.id === id('shop/data')));
    socket.close();
  });

  it('backs up a named path, and is incomplete if a running container lacks its folder', async () => {
    await machine.write({
      'shop/data/a': 'a',
      'shop/moved/b': 'b',
      'loose/c': 'c',
      'films/d': 'd',
    });
    await machine.up(
      'shop',
      `services:\n${service('web', ['./data:/a', './moved:/b', '../films:/c'])}`,
    );
    await machine.sh('mv shop/moved shop/elsewhere');
    const folder = (name: string) => ({ kind: 'folder', name: machine.path(name) });
    const web = { kind: 'container', name: 'shop-web-1' };

    const chosen = await backup('live', { only: [web, folder('loose')] });
    assert.deepEqual(await filesOf(chosen.contents), ['loose/c file', 'shop/data/a file']);
    assert.deepEqual(chosen.manifest.incomplete, [id('shop/moved')]);
    assert.match(
      chosen.manifest.notes?.join('\n') ?? '',
      /films on node1.*cluster-backup manage folders prod/,
    );
    await assert.rejects(backup('live', { only: [folder('typo')] }), { code: 'swarm.unknownItem' });

    const safety = await backup('live', { only: [web, folder('films'), folder('typo')] }, 'safety');
    assert.deepEqual(await filesOf(safety.contents), ['films/d file']);
    assert.deepEqual([safety.manifest.incomplete, safety.manifest.folders], [undefined, undefined]);
  });

  it('pauses a project at once, or only the writers of what fits into the limit', async () => {
    await machine.write({ 'shop/library/a': 'a', 'other/files/b': 'b' });
    const services =
      service('web', ['./library:/a']) + service('db', ['db:/db']) + service('idle', []);
    await machine.up('shop', `services:\n${services}volumes: { db: {} }\n`);
    await machine.up(
      'other',
      `services:\n${service('app', ['./files:/a', 'zone:/z'])}volumes: { zone: {} }\n`,
    );
    /** Makes a backup, and returns the containers of each pause. */
    const pauses = async () => {
      const since = String(Date.now() / 1000);
      const { manifest, contents } = await backup('consistent');
      const events = await machine.engine.docker(
        ...['events', '--since', since, '--until', String(Date.now() / 1000)],
        ...['--filter', 'event=pause', '--filter', 'event=unpause'],
        ...['--format', '{{.Action}} {{.Actor.Attributes.name}}'],
      );
      const groups = events
        .trim()
        .split(/(?:^unpause.*\n?)+/m)
        .filter(Boolean);
      const paused = groups.map((one) => one.match(/\S+-1/g)?.sort().join(' ')).sort();
      return { manifest, contents, paused };
    };

    const whole = await pauses();
    assert.deepEqual(whole.paused, ['other-app-1', 'shop-db-1 shop-idle-1 shop-web-1']);
    assert.equal(whole.manifest.readLive, undefined);
    assert.deepEqual(await filesOf(whole.contents), ['other/files/b file', 'shop/library/a file']);

    await machine.sh('truncate -s 301M shop/library/video');
    fields = { timeouts: { pause: 3 } };
    await machine.compose('other', ['stop']);
    const split = await pauses();
    assert.deepEqual(split.paused, ['shop-db-1']);
    assert.ok(split.manifest.readLive?.includes(id('shop/library')));
    assert.match(split.manifest.notes?.join('\n') ?? '', /Project shop is not paused at once/);
  });

  it('backs up what the tasks of a service mount, once it is included', async () => {
    await machine.write({ 'slot-1/a': 'a', 'shop/data/unused': '' });
    const { docker } = machine.engine;
    await machine.initSwarm();
    try {
      await docker(
        ...[
          'service',
          'create',
          '--name',
          'web',
          '--no-resolve-image',
          '--stop-grace-period',
          '0s',
          '--detach',
        ],
        ...[
          '--mount',
          `type=bind,src=${machine.srv}/slot-{{.Task.Slot}},dst=/a`,
          'shell:1',
          'sleep',
          '1000',
        ],
      );
      await waitFor('the task', async () => (await docker('ps', '-q')).trim() || undefined, {
        timeoutMs: 60_000,
      });
      assert.deepEqual(foldersOf((await backup()).manifest), ['slot-1 outside']);
      fields = { folders: { include: [machine.srv] } };
      const { contents } = await backup('live', { only: [{ kind: 'service', name: 'web' }] });
      assert.deepEqual(await filesOf(contents), ['slot-1/a file']);
    } finally {
      await docker('swarm', 'leave', '--force');
    }
  });
});
