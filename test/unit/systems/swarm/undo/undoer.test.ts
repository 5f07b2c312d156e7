import assert from 'node:assert/strict';
import { decideUndo } from '../../../../../src/systems/swarm/undo/decideUndo';
import { newNameOf } from '../../../../../src/systems/swarm/undo/swarmState';
import { isSameAt, undoLines, versionOf } from '../../../../../src/systems/swarm/undo/undoer';
import { definition, definitionsOf } from '../../../../support/swarm/definitions';
import { config, service, state } from './states';

describe('swarm undo: versions and plan lines', () => {
  it("changes the version with the definition or the ID, but not with the engine's counter", () => {
    const version = (password: string, more = {}) => {
      const container = { Env: [`PASSWORD=${password}`] };
      const web = definition(service('web', { container }), 'service/web');
      return versionOf({ ...web, value: { ...web.value, ...more } }, state());
    };
    assert.equal(version('a', { Version: { Index: 9 } }), version('a'));
    assert.notEqual(version('b'), version('a'));
    assert.notEqual(version('a', { ID: 'another' }), version('a'));
  });

  it('counts a service as undone if it uses the new config with the previous value', () => {
    const old = config('site', 'old');
    const copy = newNameOf(definition(old, 'config/site'));
    const from = state(old, service('web', { configs: ['site'] }));
    const moved = [config(copy, 'old'), service('web', { configs: [copy] })];
    const before = state(config('site', 'new'), service('web', { configs: ['site'] }));
    const after = state(config('site', 'new'), ...moved);
    assert.equal(isSameAt('service/web', after, from), true);
    // The move is itself a change that can be undone.
    assert.equal(isSameAt('service/web', before, after), false);
    assert.equal(isSameAt('service/web', after, before), false);
  });

  it('blocks without a swarm, and warns of a missing image', () => {
    const codes = (now: ReturnType<typeof state>, images: string[]) => {
      const { steps } = decideUndo(['service/web'], state(service('web')), now);
      return undoLines(steps, now, images).map(({ severity, code }) => `${severity} ${code}`);
    };
    const swarm = state(definitionsOf({ swarm: {} }));
    assert.deepEqual(codes(swarm, []), []);
    assert.deepEqual(codes(swarm, ['app:1']), ['warning swarm.imageMissing']);
    assert.deepEqual(codes(state(), []), ['blocker swarm.notInSwarm']);
  });
});
