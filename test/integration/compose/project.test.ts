import assert from 'node:assert/strict';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import type { RestoreChoices } from '../../../src/core/model/model';
import type { RestorePlan } from '../../../src/core/model/plan';
import { actions } from '../swarm/support/swarmFixture';
import { ComposeMachine } from './support/composeMachine';

const IDLE = 'trap exit TERM; sleep 100000 & wait';
const service = (first = 'true') =>
  `image: shell:1, command: [sh, -c, '${first} || exit 1; ${IDLE}']`;

/** `app` ends unless `db` is ready and `setup` has run. */
const shop = ({ more = '', label = 'old' } = {}) => `
services:
  db: {${service('rm -f /run/x/*; sleep 0.3; touch /run/x/db')}, labels: {is: ${label}},
    volumes: ['data:/data', '/unnamed', 'signs:/run/x'],
    healthcheck: {test: [CMD, test, -e, /run/x/db], interval: 100ms, retries: 300}}
  setup: {image: shell:1, command: [cp, /run/x/db, /run/x/setup], volumes: ['signs:/run/x'],
    network_mode: none, depends_on: {db: {condition: service_healthy}}}
  app: {${service('test -e /run/x/setup')}, volumes: ['signs:/run/x'], networks: [fixed],
    depends_on: {setup: {condition: service_completed_successfully}}}
  ${more}
volumes:
  data: {external: true}
  signs: {labels: {is: ${label}}, driver_opts: {type: tmpfs, device: tmpfs}}
networks:
  fixed: {ipam: {config: [{subnet: 172.18.0.0/16, gateway: 172.18.0.1}]}}
`;

describe('A Compose project that is restored as a unit', () => {
  const replace: RestoreChoices = { only: [{ kind: 'stack', name: 'shop' }], conflict: 'replace' };
  let machine: ComposeMachine;
  let backup: SourceRef;
  const docker = async (line: string) => (await machine.engine.docker(...line.split(' '))).trim();
  const exec = (name: string, script: string) =>
    machine.engine.docker('exec', name, 'sh', '-c', script);
  const running = async () =>
    (await docker('ps --format {{.Names}}')).split('\n').filter(Boolean).sort();
  const plan = (choices: RestoreChoices) =>
    machine.site.plan(backup, machine.cluster(), { choices });
  const detailOf = ({ items }: RestorePlan, code: string) =>
    items.find((one) => one.code === code)?.detail ?? '';
  const restore = async (choices: RestoreChoices) => {
    const planned = await plan(choices);
    await machine.site.runPlan(backup, machine.cluster(), planned);
    return planned;
  };
  /** Compose creates networks in any order, and Docker would choose the fixed subnet first. */
  const up = async (yaml: string) => {
    await docker('network create --subnet 172.18.0.0/16 reserved');
    await machine.write({ 'shop/compose.yaml': yaml });
    await machine.compose('shop', ['create', 'db']);
    await docker('network rm reserved');
    await machine.up('shop', yaml);
  };
  const assertUpKeeps = async () => {
    const before = await machine.containers();
    await machine.compose('shop', ['up', '-d', '--no-start']);
    assert.deepEqual(await machine.containers(), before);
  };

  before(async () => {
    machine = await ComposeMachine.make();
    await docker('volume create data');
    await up(shop());
    await exec('shop-db-1', 'echo good > /data/f; echo good > /unnamed/f');
    backup = await machine.site.backUp(machine.cluster({ hasDefaults: true }));
  });
  after(() => machine.remove());

  it('stays stopped after a cancel, and the next restore starts it and the other users of its data', async () => {
    await machine.engine.docker(
      ...'run -d --name reader --network none -v data:/d:ro shell:1 sh -c'.split(' '),
      IDLE,
    );
    await exec('shop-db-1', 'echo bad > /data/f; touch /data/newer');
    const cancel = new AbortController();
    const progress = ({ phase }: { phase: string }) => {
      if (phase.startsWith('Deleting files')) cancel.abort();
    };
    const planned = await plan(replace);
    assert.match(detailOf(planned, 'swarm.sharedData'), /^reader \(volume\/node1\/data\)/);

    await assert.rejects(
      machine.site.runPlan(backup, machine.cluster(), planned, { signal: cancel.signal, progress }),
      { code: 'core.cancelled', message: /Half restored: .*volume\/node1\/data.* Kept stopped: / },
    );
    await machine.site.resume(machine.cluster());
    assert.deepEqual(await running(), []);

    await docker('network rm shop_default');
    await restore(replace);

    assert.deepEqual(await running(), ['reader', 'shop-app-1', 'shop-db-1']);
    assert.equal(await exec('reader', 'ls /d; cat /d/f'), 'f\ngood\n');
    assert.deepEqual(await machine.site.resume(machine.cluster()), []);
    await assertUpKeeps();
  });

  it('replaces one that was created again and changed, and keeps attached containers working', async () => {
    await machine.compose('shop', ['down', '-v']);
    await up(shop({ more: `added: {${service()}, restart: always}`, label: 'new' }));
    await machine.engine.docker(
      ...'run -d --name guest --network container:shop-db-1 --volumes-from shop-db-1'.split(' '),
      ...['shell:1', 'sh', '-c', IDLE],
    );

    const blocked = (await plan(replace)).changes?.find(({ name }) => name === 'shop_signs');
    assert.match(blocked?.reason ?? '', /must be created again, and so must guest\./);
    const planned = await restore({ ...replace, except: ['volume/node1/shop_signs'] });

    assert.match(detailOf(planned, 'swarm.containersAttached'), /^guest\./);
    assert.deepEqual(await running(), ['guest', 'reader', 'shop-app-1', 'shop-db-1']);
    assert.doesNotMatch((await machine.containers()).join('\n'), /shop-added-1/);
    assert.equal(
      await exec('guest', 'cat /unnamed/f; ls /sys/class/net | grep eth'),
      'good\neth0\n',
    );

    await docker('rm -f guest');
    await machine.write({ 'shop/compose.override.yml': 'services: {}' });
    const again = await restore(replace);

    assert.match(detailOf(again, 'swarm.laterComposeFiles'), /^\S+\/compose\.override\.yml\. /);
    assert.equal(await docker('volume inspect -f {{.Labels.is}} shop_signs'), 'old');
    assert.deepEqual(await running(), ['reader', 'shop-app-1', 'shop-db-1']);
  });

  it('comes back on an empty machine, where Docker chooses the subnets that it had chosen', async () => {
    await machine.lose();
    await docker('network create --subnet 172.19.0.0/16 other');

    const planned = await restore({ only: replace.only ?? [] });

    assert.match(detailOf(planned, 'swarm.subnetsKept'), /^172\.18\.0\.0\/16 \(shop_fixed\)\. /);
    assert.deepEqual(await running(), ['shop-app-1', 'shop-db-1']);
    assert.equal(await exec('shop-db-1', 'cat /data/f /unnamed/f'), 'good\ngood\n');
    assert.deepEqual(
      actions(await plan(replace)).filter((line) => !line.endsWith(' leave')),
      [],
    );
    await machine.write({ 'shop/compose.yaml': shop() });
    await assertUpKeeps();
  });
});
