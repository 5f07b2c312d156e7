import assert from 'node:assert/strict';
import type { PlanInput } from '../../../../../../src/systems/docker/changes/model';
import { decideUndo } from '../../../../../../src/systems/docker/restore/undo/decideUndo';
import {
  newNameOf,
  type SwarmState,
} from '../../../../../../src/systems/docker/restore/undo/swarmState';
import { definition, definitionsOf } from '../../../../../support/swarm/definitions';
import { config, inputOf, service, state } from './states';

/** Returns the names in each step that is not empty, and the notes. */
function decide(paths: string[], from: SwarmState, now: SwarmState, more: Partial<PlanInput> = {}) {
  const { steps, notes } = decideUndo(paths, from, now, inputOf(from, now, more));
  const lists = Object.entries({ ...steps }).filter(([, list]) => list.length > 0);
  const names = lists.map(
    ([step, list]) => [step, list.map((one) => ('name' in one ? one : one.from).name)] as const,
  );
  const refusal = (path: string) => (notes.get(path)?.cannot && notes.get(path)?.reason) || '';
  return { steps, notes, refusal, names: Object.fromEntries(names) };
}

const oldSite = config('site', 'old');
const newSite = config('site', 'new');
const COPY = newNameOf(definition(oldSite, 'config/site'));
const web = service('web', { configs: ['site'] });

describe('swarm undo: a changed config', () => {
  const both = ['config/site', 'service/web'];

  it('gets its labels in place, even if it is in use', () => {
    const now = state(config('site', 'old', { a: 'b' }), web);
    assert.deepEqual(decide(['config/site'], state(oldSite, web), now).names, {
      labelConfigs: ['site'],
    });
  });

  it('is replaced before a service begins to use it, and after a service stops using it', () => {
    assert.deepEqual(decide(both, state(oldSite, web), state(newSite, service('web'))).names, {
      replaceBefore: ['site'],
      writeServices: ['web'],
    });
    assert.deepEqual(decide(both, state(oldSite, service('web')), state(newSite, web)).names, {
      writeServices: ['web'],
      replaceAfter: ['site'],
    });
  });

  it('keeps its name if its only service is deleted', () => {
    assert.deepEqual(decide(both, state(oldSite), state(newSite, web)).names, {
      deleteServices: ['web'],
      replaceBefore: ['site'],
    });
  });

  it('gets a new name if it stays in use, also for a service that is not undone', () => {
    const old = service('old', { configs: ['site'] });
    const paths = ['config/site', 'service/old'];
    const { notes, steps } = decide(paths, state(oldSite, old), state(newSite, web));
    const { reason = '', ...note } = notes.get('config/site') ?? {};
    assert.deepEqual(note, {
      target: COPY,
      affects: ['service/old', 'service/web'],
      restarts: ['service/web'],
    });
    assert.match(reason, new RegExp(`web and old restart .*use ${COPY}\\.`));
    const used = steps.writeServices.map(({ configs }) => configs.get('site'));
    assert.deepEqual(used, [COPY, COPY]);
  });

  it('uses the new config of an interrupted run, but no other config with that name', () => {
    const withCopy = (data: string) =>
      decide(['config/site'], state(oldSite, web), state(newSite, config(COPY, data), web));
    assert.equal(withCopy('old').notes.get('config/site')?.target, COPY);
    assert.match(withCopy('other').refusal('config/site'), /is taken by another config/);
    assert.deepEqual(withCopy('other').names, {});
  });

  it('is refused if it is a file of a Compose project', () => {
    const file = (data: string) =>
      state(config('site', data).map((one) => ({ ...one, id: 'config/n1/site', node: 'n1' })));
    const { refusal, names } = decide(['config/n1/site'], file('old'), file('new'));
    assert.match(refusal('config/n1/site'), /Compose project/);
    assert.deepEqual(names, {});
  });
});

describe('swarm undo: a service', () => {
  it('restarts only if its tasks change, and stops without replicas', () => {
    const noteOf = (before: Parameters<typeof service>[1]) =>
      decide(['service/web'], state(service('web', before)), state(service('web'))).notes.get(
        'service/web',
      );
    const container = { Env: ['A=1'] };
    assert.deepEqual(noteOf({ container }), { restarts: ['service/web'] });
    assert.equal(noteOf({ mode: { Replicated: { Replicas: 2 } } }), undefined);
    assert.deepEqual(noteOf({ container, mode: { Replicated: { Replicas: 0 } } }), {
      stops: ['service/web'],
    });
  });

  it('keeps the new config that an earlier undo gave it', () => {
    const now = state(newSite, config(COPY, 'old'), service('web', { configs: [COPY], port: 1 }));
    const { steps } = decide(['service/web'], state(oldSite, web), now);
    assert.equal(steps.writeServices[0]?.configs.get('site'), COPY);
  });

  it('is refused without its secret, and then keeps its added config', () => {
    const container = { Secrets: [{ SecretID: 'x', SecretName: 'password' }] };
    const from = state(service('web', { container }));
    const { refusal, names } = decide(['config/site', 'service/web'], from, state(newSite, web));
    assert.match(refusal('service/web'), /needs the secret password.*--only secret\/password/);
    assert.match(refusal('config/site'), /used by the service web/);
    assert.deepEqual(names, {});
  });

  it('needs its deleted config to be chosen too', () => {
    const from = state(oldSite, web);
    const alone = decide(['service/web'], from, state());
    assert.match(alone.refusal('service/web'), /needs the config site/);
    assert.deepEqual(decide(['config/site', 'service/web'], from, state()).names, {
      createConfigs: ['site'],
      writeServices: ['web'],
    });
  });

  it('is refused if it had another mode', () => {
    const from = state(service('web', { mode: { Global: {} } }));
    const { refusal } = decide(['service/web'], from, state(service('web')));
    assert.match(refusal('service/web'), /It is replicated and was global/);
  });

  it('gets its port after another service gives it up, and not otherwise', () => {
    const from = state(service('a', { port: 80 }), service('b', { port: 81 }));
    const now = state(service('a'), service('b', { port: 80 }));
    assert.deepEqual(decide(['service/a', 'service/b'], from, now).names, {
      writeServices: ['b', 'a'],
    });
    assert.match(decide(['service/a'], from, now).refusal('service/a'), /80\/tcp.*service b/);
  });

  it('has the blockers of a restore, and is written once they are accepted', () => {
    const job = service('job', {
      mode: { ReplicatedJob: {} },
      container: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] },
      task: { Placement: { Constraints: ['node.labels.disk==ssd'] } },
    });
    const from = state(job, definitionsOf({ volumes: [{ Name: 'data' }] }));
    const facts = { images: new Map([['app:1', 'missing' as const]]), contents: new Map() };
    const accept: string[] = [];
    const attempt = () => decide(['service/job'], from, state(), { facts, choices: { accept } });
    for (const code of ['volumeMissing', 'imageMissing', 'nodeLabelGone']) {
      const { cannot, blocker, acceptable } = attempt().notes.get('service/job') ?? {};
      assert.deepEqual([cannot, blocker, acceptable], [true, code, true]);
      accept.push(code);
    }
    const { notes, names } = attempt();
    assert.match(notes.get('service/job')?.reason ?? '', /volume data.*app:1.*ssd/);
    assert.deepEqual(names, { writeServices: ['job'] });
  });

  it('says that its secret was replaced', () => {
    const secret = (ID: string) => definitionsOf({ secrets: [{ ID, Spec: { Name: 'db' } }] });
    const user = service('web', { container: { Secrets: [{ SecretID: 'x', SecretName: 'db' }] } });
    const reason = (id: string) =>
      decide(['service/web'], state(secret('x'), user), state(secret(id))).notes.get('service/web')
        ?.reason;
    assert.equal(reason('x'), undefined);
    assert.match(reason('y') ?? '', /secret db was replaced/);
  });
});
