import assert from 'node:assert/strict';
import type { RunningEngine } from '../../../programs/docker/engine';
import { run } from '../../../programs/processes';
import { untilRunning } from '../../../support/swarm/services';
import { createService, inVolume, leftoverIds } from '../support/adapterFixture';
import { sharedSwarm } from '../support/sharedSwarm';
import { SwarmFixture, wipeEngine } from '../support/swarmFixture';

const WRITES_AT_STOP = `trap 'echo last | tee /named/row > /unnamed/row; exit' TERM; sleep 999 & wait`;

describe('Docker Swarm: the safety backup', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: SwarmFixture;

  before(async () => {
    site = await SwarmFixture.make();
    engine = await sharedSwarm('alpha');
  });
  after(async () => {
    await wipeEngine(engine);
    await site.remove();
  });

  it('has what a service writes while it stops, also to a volume without a name', async () => {
    await inVolume(engine, 'data', 'echo first > row');
    const ref = await site.backUp(engine);
    await inVolume(engine, 'data', 'echo second > row');
    const mounts = ['--mount=source=data,target=/named', '--mount=target=/unnamed'];
    await createService(
      engine,
      'db',
      [...mounts, '--stop-signal=TERM'],
      ['sh', '-c', WRITES_AT_STOP],
    );

    const choices = { conflict: 'replace' as const, accept: ['swarm.unnamedNotRestored'] };
    await site.restore(ref, engine, { safetyBackup: true, choices });

    const read = `tar -xOf vault/prod/*.safety.swarm.tar --wildcards 'volumes/*' | tar -xziO`;
    assert.equal(await run('sh', ['-c', read], { cwd: site.folder }), 'last\nlast\n');
    assert.equal(await inVolume(engine, 'data', 'cat row'), 'first\n');
    assert.equal(await leftoverIds(engine), '');
    const [, left = ''] = /The files stay in volume (\w+)/.exec(site.log.all.join()) ?? [];
    assert.equal(await inVolume(engine, left, 'cat row'), 'last\n');
  });

  it('leaves the files of a volume without a name if it is cancelled during the stop', async () => {
    await untilRunning(engine, 'db', 1);
    const ref = await site.backUp(engine);
    await inVolume(engine, 'data', 'echo third > row');
    const task = (await engine.docker('ps', '-q')).trim();
    const mounts = await engine.docker('inspect', '-f', '{{.Mounts}}', task);
    const [unnamed = ''] = /[0-9a-f]{64}/.exec(mounts) ?? [];
    const cancel = new AbortController();
    const progress = ({ phase }: { phase: string }) => {
      if (phase.includes('Stopping service')) cancel.abort();
    };
    const choices = { only: [{ kind: 'volume', name: 'data' }], conflict: 'replace' as const };

    await assert.rejects(
      site.restore(ref, engine, { safetyBackup: true, choices, signal: cancel.signal, progress }),
    );

    await untilRunning(engine, 'db', 1);
    assert.equal(await inVolume(engine, unnamed, 'cat row'), 'last\n');
  });
});
