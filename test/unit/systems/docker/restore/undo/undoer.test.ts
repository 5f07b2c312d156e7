import assert from 'node:assert/strict';
import type { ContentsObject } from '../../../../../../src/core/ports';
import type { RestoreTarget } from '../../../../../../src/systems/docker/changes/model';
import { decideUndo } from '../../../../../../src/systems/docker/restore/undo/decideUndo';
import {
  deletedDataScope,
  restoreLines,
} from '../../../../../../src/systems/docker/restore/undo/restoreChecks';
import { newNameOf } from '../../../../../../src/systems/docker/restore/undo/swarmState';
import {
  isSameAt,
  partOf,
  versionOf,
} from '../../../../../../src/systems/docker/restore/undo/undoer';
import { definition } from '../../../../../support/swarm/definitions';
import { config, inputOf, service, state } from './states';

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

  it('names the stack of an object, so that --only can select it', () => {
    const path = 'config/site';
    const stackWith = (labels: object) => {
      const to = { model: state(config('site', 'new', labels)) } as ContentsObject;
      return partOf({ path, kind: 'config', from: undefined, to, now: to });
    };
    assert.equal(stackWith({ 'com.docker.stack.namespace': 'web' }), 'stack/web');
    assert.equal(stackWith({}), undefined);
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

  it('has the lines of a restore: no swarm, another swarm, ports that change, deleted data', () => {
    const from = state(service('web', { port: 0 }));
    const now = state(service('shop'));
    const plan = (more: Partial<RestoreTarget>) => {
      const usual = inputOf(from, now);
      const swarmId = usual.source.manifest.swarm?.id;
      const { engine } = usual.source.manifest;
      const input = { ...usual, target: { ...usual.target, swarmId, engine, ...more } };
      const { steps } = decideUndo(['service/shop', 'service/web'], from, now, input);
      const lines = restoreLines(steps, input, undefined);
      const codes = lines.map(({ severity, code }) => `${severity} ${code}`);
      return { codes, saved: deletedDataScope(steps, input)?.only };
    };
    assert.deepEqual(plan({}), {
      codes: ['info swarm.dynamicPorts', 'info swarm.containersReplaced'],
      saved: undefined,
    });
    assert.equal(plan({ swarm: false, state: 'inactive' }).codes[0], 'blocker swarm.notInSwarm');
    assert.equal(plan({ swarmId: 'another' }).codes[0], 'warning swarm.otherSwarm');
    const unnamedVolumes = new Map([['shop', [{ node: 'node1', name: 'abc', path: '/data' }]]]);
    const { codes, saved } = plan({ unnamedVolumes });
    assert.equal(codes.at(-1), 'warning swarm.unnamedDeleted');
    assert.deepEqual(saved?.at(0), { kind: 'volume', name: 'node1/abc' });
  });
});
