import assert from 'node:assert/strict';
import {
  backupCandidates,
  chooseBackupManager,
  findManagerProblem,
  type UcpManager,
  type UcpManagers,
} from '../../../../src/systems/ucp/managers';

const up = { version: '3.2.4', status: 'Up 3 hours (healthy)', running: true, healthy: true };
const ill = { ...up, status: 'Up 3 hours (unhealthy)', healthy: false };
const down = { ...up, status: 'Exited (1) 2 days ago', running: false, healthy: false };

function manager(name: string, more: Partial<UcpManager> = {}): UcpManager {
  const engine = { node: name } as unknown as NonNullable<UcpManager['engine']>;
  const usual = { node: undefined, leader: false, reachable: true, controller: up };
  return { name, engine, ...usual, ...more };
}

function cluster(...managers: UcpManager[]): UcpManagers {
  const all = managers.flatMap(({ engine }) => engine ?? []);
  const reached = { all, main: all[0], manager: all[0], unreached: [] };
  return {
    reached: reached as unknown as UcpManagers['reached'],
    managers,
    nodes: undefined,
    instance: 'abc',
    version: '3.2.4',
  };
}

const code = (attempt: () => unknown): unknown => {
  try {
    attempt();
    return undefined;
  } catch (error) {
    return (error as { code: string }).code;
  }
};

describe('The manager that makes the backup', () => {
  const leader = manager('one', { leader: true });

  it('is not the leader if there is a choice', () => {
    assert.equal(
      chooseBackupManager(cluster(leader, manager('two'), manager('three')), undefined).name,
      'two',
    );
    assert.equal(chooseBackupManager(cluster(leader), undefined).name, 'one');
  });

  it('is a healthy one, and the leader is preferred to an unhealthy one', () => {
    const found = cluster(
      leader,
      manager('two', { controller: ill }),
      manager('three', { controller: down }),
      manager('four', { reachable: false }),
    );
    assert.equal(chooseBackupManager(found, undefined).name, 'one');
    assert.deepEqual(
      backupCandidates(found).map(({ name }) => name),
      ['one', 'two', 'three', 'four'],
    );
  });

  it('is the requested one, even if it is the leader or unhealthy', () => {
    const found = cluster(leader, manager('two'), manager('three', { controller: ill }));
    assert.equal(chooseBackupManager(found, 'one').name, 'one');
    assert.equal(chooseBackupManager(found, 'three').name, 'three');
  });

  it('must be known, reachable and have UCP installed', () => {
    const found = cluster(
      leader,
      manager('far', { engine: undefined, controller: undefined }),
      manager('bare', { controller: undefined }),
    );
    assert.equal(
      code(() => chooseBackupManager(found, 'nobody')),
      'ucp.unknownManager',
    );
    for (const name of ['far', 'bare']) {
      assert.equal(
        code(() => chooseBackupManager(found, name)),
        'ucp.noManager',
      );
    }
    assert.equal(
      code(() =>
        chooseBackupManager(cluster(manager('bare', { controller: undefined })), undefined),
      ),
      'ucp.notInstalled',
    );
  });

  it('is missing with advice for MKE 4, which has no controller', () => {
    const bare = cluster(manager('bare', { controller: undefined }));
    assert.throws(() => chooseBackupManager(bare, undefined), {
      next: /"kubernetes".*mkectl backup/,
    });
  });

  it('has its problem described if it is unhealthy, stopped or unreachable', () => {
    assert.equal(findManagerProblem(manager('two')), undefined);
    assert.match(
      findManagerProblem(manager('two', { controller: ill })) ?? '',
      /not healthy.*unhealthy/,
    );
    assert.match(
      findManagerProblem(manager('two', { controller: down })) ?? '',
      /is not running.*Exited/,
    );
    assert.match(findManagerProblem(manager('two', { reachable: false })) ?? '', /can't reach two/);
  });
});
