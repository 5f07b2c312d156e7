import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { EMPTY_NAME, latin1ToRaw, textToRaw } from '../../../src/core/util/fileName';
import { HelperContainers } from '../../../src/systems/docker/helperContainers/helperContainers';
import { openEngine } from '../../../src/systems/docker/engine/client';
import { parseDockerConnection } from '../../../src/systems/docker/engine/connectionFields';
import type { DockerEngine } from '../../../src/systems/docker/engine/engine';
import { resolveEngineTarget } from '../../../src/systems/docker/engine/target';
import { createParents } from '../../../src/systems/docker/data/folders/write/createParents';
import { deleteEntries } from '../../../src/systems/docker/data/folders/write/deleteEntries';
import { run } from '../../programs/processes';
import { context } from '../swarm/support/adapterFixture';
import { ComposeMachine } from './support/composeMachine';

describe('Docker: changing a machine’s folders without running a container', function () {
  this.timeout(600_000);
  let machine: ComposeMachine;
  let engine: DockerEngine;
  let helpers: HelperContainers;

  before(async () => {
    machine = await ComposeMachine.make();
    const connection = parseDockerConnection({ host: machine.engine.host });
    engine = openEngine(await resolveEngineTarget(connection, {}), {});
    helpers = new HelperContainers(engine, 'run1');
  });
  after(async () => {
    await helpers.close(machine.site.log);
    await engine.close();
    await machine.remove();
  });

  /** Runs a shell that sees the engine's mounts. */
  const onMachine = (script: string) =>
    run('nsenter', [
      ...['-t', String(machine.engine.node.pid), '--mount', '--pid'],
      ...['sh', '-ec', `cd '${machine.srv}'; ${script}`],
    ]);

  it('creates missing parents with their owners and modes, and changes no existing folder', async () => {
    await machine.sh('mkdir -m 751 old');
    const parents = [
      { Path: machine.path('old'), Mode: 0o777, UID: 7, GID: 7 },
      { Path: machine.path('old/a:ä'), Mode: 0o2750, UID: 3_000_000, GID: 300_000 },
      { Path: machine.path('other'), Mode: 0o777, UID: 7, GID: 7 },
    ];
    await createParents(helpers, machine.path('old/a:ä/b/file'), parents, context().signal);
    assert.equal(
      await machine.sh("find * -printf '%p %m %U %G\\n'"),
      'old 751 0 0\nold/a:ä 2750 3000000 300000\nold/a:ä/b 755 0 0\n',
    );
  });

  it('empties a folder, but not what is kept, mounted below it, or linked from it', async () => {
    await onMachine(`mkdir -p data/a/disk data/b/kept outside; mount -t tmpfs none data/a/disk
      for f in data/1 data/a/2 data/a/disk/3 data/b/4 data/b/kept/5 outside/6 "$(printf 'data/\\351')"
      do echo x > "$f"; done; ln -s "$PWD/outside" data/link`);
    const files = () => onMachine('find data outside ! -type d | sort');
    try {
      await deleteEntries(
        helpers,
        { folder: machine.path('data') },
        ['1', 'a', 'b/4', '\xe9', 'link'].map(latin1ToRaw),
        context(),
      );
      assert.equal(await files(), 'data/a/disk/3\ndata/b/kept/5\noutside/6\n');
      await deleteEntries(helpers, { folder: machine.path('data') }, [EMPTY_NAME], context());
      assert.equal(await files(), 'data/a/disk/3\noutside/6\n');
      assert.equal(await machine.engine.docker('volume', 'ls', '-q'), '');
    } finally {
      await onMachine('umount data/a/disk');
    }
  });

  it('deletes many files through several containers, and a folder with one request', async () => {
    const files = Array.from({ length: 30 }, (_, at) => `file${at}`);
    await machine.sh(`mkdir -p many/sub; cd many
      for name in kept sub/a sub/b ${files.join(' ')}; do echo x > $name; done`);
    const writes = mock.method(helpers, 'write');
    const paths = ['sub/a', 'sub', ...files, 'sub/b'].map(textToRaw);
    await deleteEntries(helpers, { folder: machine.path('many') }, paths, context()).finally(() =>
      writes.mock.restore(),
    );
    assert.equal(await machine.sh('ls -A many'), 'kept\n');
    const containers = writes.mock.calls.map((call) => call.arguments[0]);
    assert.equal(containers.length, files.length + 1);
    assert.ok(new Set(containers).size > 1);
    assert.equal(await machine.engine.docker('volume', 'ls', '-q'), '');
  });

  it('empties a volume that a container mounts', async () => {
    const { docker } = machine.engine;
    const shell = (script: string) =>
      docker('run', '--network', 'none', '-v', 'data:/d', 'shell:1', 'sh', '-c', script);
    await shell('mkdir /d/a; echo x > /d/a/b; echo x > /d/.c');
    await deleteEntries(helpers, { volume: 'data' }, [EMPTY_NAME], context());
    assert.equal(await shell('ls -A /d'), '');
  });
});
