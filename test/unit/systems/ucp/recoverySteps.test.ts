import assert from 'node:assert/strict';
import type { PingedManager } from '../../../../src/systems/ucp/health/managerHealth';
import type { PingResult } from '../../../../src/systems/ucp/health/ping';
import { addUcpSteps, type UcpState } from '../../../../src/systems/ucp/recoverySteps';
import { planRecovery } from '../../../../src/systems/docker/swarm/recovery/steps';
import type { SurveyedEngine, Survey } from '../../../../src/systems/docker/swarm/recovery/survey';
import type { Recovery } from '../../../../src/core/ports';

const orphan: SurveyedEngine = {
  where: 'unix:///run/1.sock',
  name: 'node1',
  nodeId: 'id1',
  address: '10.0.0.1',
  state: 'active',
  manager: true,
  remoteManagers: [],
};
const lead: SurveyedEngine = {
  ...orphan,
  nodes: [
    {
      ID: 'id1',
      Version: { Index: 1 },
      Spec: { Role: 'manager' },
      Description: { Hostname: 'node1' },
      Status: { State: 'ready' },
      ManagerStatus: { Reachability: 'reachable', Addr: '10.0.0.1:2377' },
    },
  ],
};
const survey = (engine: SurveyedEngine): Survey => ({
  engines: [engine],
  services: [{ name: 'web', job: false, running: 1, desired: 1 }],
  ...(engine === lead ? { lead, autolock: false } : {}),
});
const lost = planRecovery(survey(orphan));
const rebuilt = planRecovery(survey(lead));

const pinged = (answer: PingResult): PingedManager => ({
  name: 'node1',
  address: '10.0.0.1',
  isUp: true,
  answer,
});

function seen(change: Partial<UcpState> = {}): UcpState {
  return {
    node: 'node1',
    instance: 'swarm1',
    installed: { version: '3.2.6', containers: ['ucp-controller'], volumes: ['ucp-kv'] },
    images: [{ reference: 'docker/ucp:3.2.6', version: '3.2.6' }],
    health: { expected: [pinged({ state: 'healthy' })], skipped: [] },
    nodes: [{ name: 'node1', role: 'manager', state: 'ready' }],
    ...change,
  };
}

const bare = seen({
  installed: { containers: [], volumes: [] },
  health: { expected: [], skipped: [] },
});
const ill = seen({
  health: { expected: [pinged({ state: 'unhealthy', status: 500 })], skipped: [] },
});
const mute = seen({
  health: { expected: [pinged({ state: 'silent', reason: 'no route' })], skipped: [] },
});

const own = (walk: Recovery) =>
  Object.fromEntries(
    walk.steps.filter(({ id }) => id.startsWith('ucp')).map(({ id, state }) => [id, state]),
  );
const step = (walk: Recovery, id: string) => {
  const found = walk.steps.find((one) => one.id === id);
  assert.ok(found, id);
  return found;
};

describe('The recovery from lost quorum with UCP', () => {
  it('has the documented steps in their order', () => {
    const ids = addUcpSteps(lost, undefined).steps.map(({ id }) => id);
    const documented = [
      'forceNewCluster',
      'ucpBackup',
      'ucpUninstall',
      'ucpRestore',
      'ucpHealthy',
      'ucpNodes',
      'removeOld',
      'joinOthers',
    ];
    assert.deepEqual(
      ids.filter((id) => documented.includes(id)),
      documented,
    );
    // The autolock steps come before the swarm is rebuilt.
    for (const id of ['unlock', 'openKey']) {
      assert.ok(ids.indexOf(id) >= 0 && ids.indexOf(id) < ids.indexOf('forceNewCluster'), id);
    }
  });

  it('makes all UCP steps wait until there is a quorum', () => {
    const walk = addUcpSteps(lost, undefined);
    assert.equal(walk.state, 'lost');
    assert.deepEqual(new Set(Object.values(own(walk))), new Set(['waiting']));
  });

  it('asks for an uninstall if the product reports that it is unhealthy', () => {
    const walk = addUcpSteps(rebuilt, ill);
    assert.deepEqual(own(walk), {
      ucpBackup: 'optional',
      ucpUninstall: 'next',
      ucpRestore: 'optional',
      ucpHealthy: 'optional',
      ucpNodes: 'done',
    });
    assert.equal(walk.state, 'degraded');
    assert.match(walk.summary, /UCP 3\.2\.6 is not healthy/);
    const uninstall = step(walk, 'ucpUninstall');
    assert.deepEqual([uninstall.destructive, uninstall.automatic], [true, true]);
    assert.match(uninstall.consequence ?? '', /users, teams/);
    assert.match(uninstall.commands.join('\n'), /docker\/ucp:3\.2\.6 uninstall-ucp --id swarm1/);
    assert.match(uninstall.commands.join('\n'), /docker service rm ucp-uninstall-agent/);
  });

  it('does not urge an uninstall if the product is only unreachable from this machine', () => {
    const walk = addUcpSteps(rebuilt, mute);
    assert.equal(own(walk)['ucpUninstall'], 'optional');
    assert.equal(own(walk)['ucpHealthy'], 'next');
    assert.match(
      step(walk, 'ucpHealthy').facts?.join() ?? '',
      /node1,does not respond \(no route\)/,
    );
  });

  it('asks for the restore if nothing is installed', () => {
    const walk = addUcpSteps(rebuilt, bare);
    assert.deepEqual(own(walk), {
      ucpBackup: 'done',
      ucpUninstall: 'done',
      ucpRestore: 'next',
      ucpHealthy: 'waiting',
      ucpNodes: 'done',
    });
    assert.equal(step(walk, 'ucpRestore').handover, 'restore');
    assert.notEqual(walk.state, 'healthy');
  });

  it('has nothing left to do if the product is healthy', () => {
    const walk = addUcpSteps(rebuilt, seen());
    assert.deepEqual(own(walk), {
      ucpBackup: 'optional',
      ucpUninstall: 'optional',
      ucpRestore: 'done',
      ucpHealthy: 'done',
      ucpNodes: 'done',
    });
    assert.equal(walk.state, rebuilt.state);
    assert.match(walk.summary, /UCP 3\.2\.6 is healthy/);
  });

  it('asks for the version of leftover parts without a controller', () => {
    const parts = seen({
      installed: { containers: ['ucp-kv'], volumes: [] },
      health: { expected: [], skipped: [] },
    });
    const [question] = step(addUcpSteps(rebuilt, parts), 'ucpUninstall').questions ?? [];
    assert.deepEqual([question?.field, question?.value], ['version', '3.2.6']);
    assert.equal(own(addUcpSteps(rebuilt, parts))['ucpUninstall'], 'next');
  });

  it('shows the backup command that fits the version', () => {
    const command = (version: string) =>
      step(
        addUcpSteps(
          rebuilt,
          seen({ installed: { version, containers: ['ucp-controller'], volumes: [] } }),
        ),
        'ucpBackup',
      ).commands.join();
    assert.match(command('3.1.7'), /backup --id swarm1 >/);
    assert.match(command('3.2.6'), /backup --no-passphrase >/);
  });

  it('points to a swarm cluster for the steps that need swarm backups', () => {
    const walk = addUcpSteps(rebuilt, seen());
    for (const id of ['copyRaft', 'restore']) {
      assert.equal(step(walk, id).handover, undefined);
      assert.match(step(walk, id).detail, /"system": "swarm"/);
    }
  });
});
