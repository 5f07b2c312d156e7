import assert from 'node:assert/strict';
import type { RestoreChoices } from '../../../../../src/core/model/model';
import type { RestoreSource, RestoreTarget } from '../../../../../src/systems/docker/changes/model';
import { safetyBackupScope } from '../../../../../src/systems/docker/restore/planChanges';
import { finishedNotices } from '../../../../../src/systems/docker/restore/plan/idleNotices';
import { emptyPlanning } from '../../../../../src/systems/docker/restore/plan/planner';
import {
  planOf,
  secret,
  service,
  sourceWith,
  targetWith,
  volume,
  type ServiceShape,
} from '../../../../support/swarm/restoring';

const labelsOf = (stack: string) => ({ 'com.docker.stack.namespace': stack });
const member = (name: string, shape: ServiceShape = {}) =>
  service(name, { ...shape, labels: labelsOf(name.split('_')[0] ?? '') });
const PORT = [{ TargetPort: 80, PublishedPort: 8080 }];
const ROWS = 'volume/node1/shop_rows';
const ROLLBACK: RestoreChoices = { conflict: 'replace', only: [{ kind: 'stack', name: 'shop' }] };

describe('the plan that rolls a stack back', () => {
  const volumes = [volume('shop_rows', { Labels: labelsOf('shop') })];
  const db = member('shop_db', { volumes: ['shop_rows'] });
  const cache = member('shop_cache', { image: 'redis:8' });
  const job = { ...member('shop_migrate', { mode: { ReplicatedJob: {} } }), Finished: true };
  const unchanged = [db, cache, job, member('shop_worker')];
  const backup = sourceWith({
    volumes,
    services: [...unchanged, member('shop_web', { ports: PORT })],
  });
  const deployed = targetWith(
    {
      volumes,
      services: [
        ...unchanged,
        member('shop_web', { image: 'bad:2' }),
        member('shop_sweeper', { ports: PORT }),
        member('blog_web'),
        service('lone'),
      ],
    },
    { volumeUsers: new Map([[ROWS, ['service shop_db', 'service shop_migrate']]]) },
  );
  const facts = { images: new Map(), contents: new Map([[ROWS, 'differs' as const]]) };
  const plan = (choices: RestoreChoices, source = backup) =>
    planOf(source, deployed, choices, { facts });
  const deleted = (choices: RestoreChoices, source = backup) =>
    Object.values(plan(choices, source)).flatMap(({ id, action, chosen }) =>
      action === 'delete' && chosen ? id : [],
    );

  it('deletes only what was added to that stack, and gives its port to the restored service', () => {
    assert.deepEqual(deleted(ROLLBACK), ['service/shop_sweeper']);
    assert.deepEqual(deleted({ conflict: 'replace' }), ['service/shop_sweeper']);
    assert.equal(plan(ROLLBACK)['service/shop_web']?.action, 'update');
  });

  it('deletes nothing unless the whole stack is selected, in the backup, and replaced', () => {
    const only = [{ kind: 'service', name: 'shop_db' }];
    const partial: RestoreSource = { ...backup, manifest: { ...backup.manifest, only } };
    assert.deepEqual(deleted({ ...ROLLBACK, conflict: 'skip' }), []);
    assert.deepEqual(deleted({ ...ROLLBACK, only }), []);
    assert.deepEqual(deleted(ROLLBACK, partial), []);
    assert.deepEqual(deleted({ ...ROLLBACK, except: ['service/shop_sweeper'] }), []);
  });

  it('deletes what the restore has added when it goes back', () => {
    const only = [{ kind: 'volume', name: 'shop_rows' }];
    const goingBack: RestoreChoices = {
      conflict: 'replace',
      only,
      added: ['service/shop_sweeper'],
    };
    assert.deepEqual(deleted(goingBack), ['service/shop_sweeper']);
    assert.deepEqual(plan(goingBack)[ROWS]?.stops, ['shop_db', 'shop_sweeper']);
  });

  it('stops the stack for its data, but no finished job and no cache', () => {
    const stopped = ['shop_db', 'shop_sweeper', 'shop_web', 'shop_worker'];
    assert.deepEqual(plan(ROLLBACK)[ROWS]?.stops, stopped);
    const only = [{ kind: 'volume', name: 'shop_rows' }];
    assert.deepEqual(plan({ conflict: 'replace', only })[ROWS]?.stops, ['shop_db']);
  });

  it('needs no value for a secret of the stack that no service uses', () => {
    const source = sourceWith({ secrets: [secret('shop_old', labelsOf('shop'))], services: [db] });
    const actionWith = (choices: RestoreChoices) =>
      plan(choices, source)['secret/shop_old']?.action;
    assert.deepEqual([actionWith(ROLLBACK), actionWith({})], ['leave', 'cannot']);
  });

  it('saves the deleted service in the safety backup', () => {
    const input = { source: backup, target: deployed, facts, choices: ROLLBACK, payloads: {} };
    const { only = [] } = safetyBackupScope(Object.values(plan(ROLLBACK)), input);
    assert.ok(only.some(({ name }) => name === 'shop_sweeper'));
  });

  it('changes nothing in a stack of which a service is blocked, unless that is left out', () => {
    const images = new Map([['busybox:1', 'missing' as const]]);
    const blocked = (choices: RestoreChoices) =>
      planOf(backup, deployed, choices, { facts: { ...facts, images } });
    const codes = [ROWS, 'service/shop_sweeper', 'service/shop_web'].map(
      (id) => blocked(ROLLBACK)[id]?.code,
    );
    assert.deepEqual(codes, ['stackIncomplete', 'stackIncomplete', 'imageMissing']);
    assert.equal(blocked({ ...ROLLBACK, except: ['service/shop_web'] })[ROWS]?.action, 'update');
  });
});

describe('a service that never restarts, in a backup that does not say whether it had finished', () => {
  const plain = service('seed') as { Spec: { TaskTemplate: object } };
  const TaskTemplate = { ...plain.Spec.TaskTemplate, RestartPolicy: { Condition: 'none' } };
  const source = sourceWith({ services: [{ ...plain, Spec: { ...plain.Spec, TaskTemplate } }] });
  const lines = (choices: RestoreChoices, target: RestoreTarget = targetWith({})) => {
    const facts = { images: new Map(), contents: new Map() };
    const planning = emptyPlanning({ source, target, facts, choices, payloads: {} });
    const changes = Object.values(planOf(source, target, choices));
    return finishedNotices(changes, planning).map(({ code, isLack }) => [code, isLack]);
  };

  it('is not started, which leaves the restore incomplete until the user decides', () => {
    assert.deepEqual(lines({}), [['swarm.finishedUnknown', true]]);
    assert.deepEqual(lines({ answers: { runFinished: 'no' } }), [['swarm.finishedUnknown', false]]);
    assert.deepEqual(lines({ answers: { runFinished: 'yes' } }), [['swarm.runsAgain', undefined]]);
  });
});
