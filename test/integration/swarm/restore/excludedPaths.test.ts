import assert from 'node:assert/strict';
import type { RunningEngine } from '../../../programs/docker/engine';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { createService, inVolume, untilRunning } from '../support/adapterFixture';
import { sharedSwarm } from '../support/sharedSwarm';
import { SwarmFixture, wipeEngine } from '../support/swarmFixture';

describe('Docker Swarm: excluded paths in the volume of a service', () => {
  let engine: RunningEngine;
  let fixture: SwarmFixture;

  before(async () => {
    engine = await sharedSwarm('node1');
    fixture = await SwarmFixture.make();
  });
  after(async () => {
    await wipeEngine(engine);
    await fixture.remove();
  });

  it('stay when the service is rolled back with its data', async () => {
    const cli = new CliWorkspace(fixture.folder);
    await cli.configure({ prod: { system: 'swarm', host: engine.host } });
    await inVolume(engine, 'data', 'echo saved | tee rows app.log');
    await createService(engine, 'web', ['--network=host', '--mount=source=data,target=/data']);
    await untilRunning(engine, 'web', 1);
    await cli.json(['manage', 'folders', 'prod', '--exclude=*.log']);
    await cli.json(['backup', 'prod', '--no-part=images']);
    await inVolume(engine, 'data', 'echo newer | tee rows app.log added');
    await cli.json(['restore', 'prod', '--conflict=replace', '--yes']);
    assert.equal(await inVolume(engine, 'data', 'grep . *'), 'app.log:newer\nrows:saved\n');
    await untilRunning(engine, 'web', 1);
  });
});
