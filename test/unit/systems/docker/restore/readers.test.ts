import assert from 'node:assert/strict';
import type { RestoreChoices } from '../../../../../src/core/model/model';
import type { RestoreSource, RestoreTarget } from '../../../../../src/systems/docker/changes/model';
import { planObjects } from '../../../../../src/systems/docker/restore/plan/planner';
import { readerNotices } from '../../../../../src/systems/docker/restore/plan/readers';
import {
  config,
  planOf,
  secret,
  service,
  sourceWith,
  targetWith,
} from '../../../../support/swarm/restoring';

/** No task has shown the value of a secret. */
const facts = { images: new Map(), contents: new Map(), secrets: new Map() };

function linesOf(source: RestoreSource, target: RestoreTarget, choices: RestoreChoices) {
  const input = { source, target, facts, choices, payloads: {} };
  return readerNotices(planObjects(input), input);
}

describe('A swarm secret that was created again since the backup', () => {
  const services = [service('web', { secrets: ['key'] }), service('mail')];
  const source = sourceWith({ secrets: [secret('key')], services });
  const withValue = { ...source, secrets: { 'secret/key': 'aHVzaA==' } };
  const target = targetWith({ secrets: [{ ...secret('key'), ID: 'newer' }], services });
  const choices = { only: [{ kind: 'secret', name: 'key' }] };

  it('makes the restore incomplete, without an offer if the backup lacks its value', () => {
    const [line] = linesOf(source, target, choices);
    assert.equal(line?.code, 'core.afterRestore');
    assert.equal(line.title, 'Created again since the backup: secret/key');
    assert.deepEqual([line.isLack, line.instead], [true, undefined]);
  });

  it('is only noted if the user keeps it', () => {
    const [line] = linesOf(source, target, { ...choices, conflicts: { 'secret/key': 'skip' } });
    assert.deepEqual([line?.severity, line?.isLack], ['info', undefined]);
  });

  it('gives its services the value of the backup in a replacing restore', () => {
    const plan = planOf(withValue, target, { conflict: 'replace' }, { facts });
    assert.deepEqual(
      [plan['secret/key']?.action, plan['service/web']?.action],
      ['create', 'update'],
    );
    assert.deepEqual(linesOf(withValue, target, { conflict: 'replace' }), []);
  });

  it('is replaced together with its services by the offered plan', () => {
    const offered = linesOf(withValue, target, choices)[0]?.instead?.[0]?.choices;
    assert.ok(offered);
    const chosen = Object.values(planOf(withValue, target, offered)).filter((c) => c.chosen);
    assert.deepEqual(
      chosen.map(({ id, action }) => `${id} ${action}`),
      ['secret/key create', 'service/web update'],
    );
    assert.deepEqual(linesOf(withValue, target, offered), []);
  });

  it('gets no warning if it is not chosen, or if the swarm is another', () => {
    assert.deepEqual(linesOf(source, target, { only: [{ kind: 'service', name: 'mail' }] }), []);
    assert.deepEqual(linesOf(source, { ...target, swarmId: 'swarm2' }, choices), []);
  });

  it('is not confused with the secret of the backup', () => {
    assert.deepEqual(linesOf(source, targetWith({ secrets: [secret('key')] }), choices), []);
  });
});

describe('A swarm config that is restored under a new name', () => {
  const services = [service('web', { configs: ['app'] }), service('mail')];
  const source = sourceWith({ configs: [config('app', 'a = 1')], services });
  const target = targetWith({ configs: [config('app', 'a = 2')], services });

  it('gets a warning that names the services that keep the present config', () => {
    for (const conflict of ['replace', 'rename'] as const) {
      const [line] = linesOf(source, target, { only: [{ kind: 'config', name: 'app' }], conflict });
      assert.equal(line?.title, 'The present config/app stays in use by service/web');
      assert.match(line.detail ?? '', /config\/app-\w+\./);
    }
  });

  it('gets no warning if its services are restored too', () => {
    assert.deepEqual(linesOf(source, target, { conflict: 'replace' }), []);
    assert.deepEqual(linesOf(source, target, { conflict: 'rename' }), []);
  });
});
