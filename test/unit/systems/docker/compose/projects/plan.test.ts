import assert from 'node:assert/strict';
import { collectPaths } from '../../../../../../src/cli/options/paths';
import type { RestoreChoices } from '../../../../../../src/core/model/model';
import type { Definition } from '../../../../../../src/systems/docker/archive/layout';
import { possiblyEmptyVolumes } from '../../../../../../src/systems/docker/compose/containers/emptyVolumes';
import { sortByDependencies } from '../../../../../../src/systems/docker/objects/containers/order';
import { healthSeconds } from '../../../../../../src/systems/docker/compose/projects/dependsOn';
import { projectNotices } from '../../../../../../src/systems/docker/compose/projects/notices';
import { emptyPlanning } from '../../../../../../src/systems/docker/restore/plan/planner';
import { withFixedSubnets } from '../../../../../../src/systems/docker/changes/subnets';
import {
  moveFolders,
  moveNotices,
  takeoverWarnings,
} from '../../../../../../src/systems/docker/restore/folders/moveFolders';
import {
  bridge,
  container,
  engineBackup,
  engineWith,
  file,
  type ContainerShape,
} from '../../../../../support/swarm/containers';
import { planOf } from '../../../../../support/swarm/restoring';
import { subnetsOf } from '../../../../../../src/systems/docker/objects/networks';

const bind = (Source: string, Destination = '/data', RW = true) => ({
  Type: 'bind',
  Source,
  Destination,
  RW,
});
const member = (project: string, service: string, shape: ContainerShape = {}) =>
  container(`${project}-${service}`, {
    ...shape,
    labels: {
      'com.docker.compose.project': project,
      'com.docker.compose.service': service,
      'com.docker.compose.oneoff': 'False',
      ...shape.labels,
    },
  });
const replace: RestoreChoices = { conflict: 'replace' };

describe('the plan of a restore of a project', () => {
  const network = bridge('outer', '10.1.0.0/24');
  const db = member('shop', 'db', { networks: ['outer'], mounts: [bind('/srv/shop/db')] });
  const web = member('shop', 'web', { ports: { '80/tcp': '80' } });

  it('chooses what the project needs, and nothing else', () => {
    const backup = engineBackup([network, bridge('unused', '10.2.0.0/24'), db, container('lone')]);
    const only = collectPaths('project/shop');
    const chosen = Object.values(planOf(backup, engineWith([]), { only })).filter((c) => c.chosen);
    assert.deepEqual(
      chosen.map(({ name }) => name),
      ['outer', 'shop-db'],
    );
  });

  it('stops the users of a network that is replaced, their projects, and what is attached to them', () => {
    const guest = container('guest', { host: { PidMode: 'container:shop-web' } });
    const live = engineWith([bridge('outer', '10.9.0.0/24'), db, web, guest, container('lone')]);
    const change = planOf(engineBackup([network]), live, replace)[network.id];
    assert.deepEqual(change?.stopsContainers, ['guest', 'shop-db', 'shop-web']);
  });

  it('stops no Redis with its project, but clients, sentinels and what may be a cluster', () => {
    const configured = { image: 'redis:8', command: ['/etc/redis.conf'] };
    const others = Object.entries({
      configured,
      own: { image: 'own:1', command: ['/usr/bin/redis-server'] },
      valkey: { image: 'bitnami/valkey:9' },
      app: { command: ['wait-for', 'redis-server'] },
      client: { image: 'redis:8', command: ['redis-cli', 'monitor'] },
      sentinel: { image: 'redis:8', command: ['--sentinel'] },
    }).map(([name, shape]) => member('shop', name, shape));
    const stoppedWith = (user: Definition) => {
      const live = engineWith([bridge('outer', '10.9.0.0/24'), user, ...others]);
      return planOf(engineBackup([network]), live, replace)[network.id]?.stopsContainers;
    };
    assert.deepEqual(stoppedWith(db), ['shop-app', 'shop-client', 'shop-db', 'shop-sentinel']);
    const peer = member('shop', 'peer', { ...configured, networks: ['outer'] });
    assert.ok(stoppedWith(peer)?.includes('shop-configured'));
  });

  it('does not stop a container that the engine would delete, or through which the engine is reached', () => {
    const facts = {
      images: new Map(),
      contents: new Map(),
      ownPorts: new Map([[2376, 'an engine']]),
    };
    for (const shape of [{ host: { AutoRemove: true } }, { ports: { '80/tcp': '2376' } }]) {
      const user = container('user', { ...shape, networks: ['outer'] });
      const live = engineWith([bridge('outer', '10.9.0.0/24'), user]);
      const change = planOf(engineBackup([network]), live, replace, { facts })[network.id];
      assert.deepEqual([change?.action, change?.code], ['cannot', 'inUse']);
    }
  });

  it('deletes a container that was added since, whose port is then free, only if the whole project is replaced', () => {
    const added = member('shop', 'proxy', { ports: { '80/tcp': '80' } });
    const plan = (choices: RestoreChoices) =>
      planOf(engineBackup([web]), engineWith([added]), choices);
    assert.equal(plan(replace)[added.id]?.action, 'delete');
    assert.equal(plan(replace)[web.id]?.action, 'create');
    const one = plan({ ...replace, only: [{ kind: 'container', name: web.name }] });
    assert.deepEqual([one[added.id], one[web.id]?.code], [undefined, 'portTaken']);
  });

  it('deletes an added container that is stopped, but none that only has the label of its image', () => {
    const actionFor = (added: Definition) =>
      planOf(engineBackup([web]), engineWith([added]), replace)[added.id]?.action;
    assert.equal(actionFor(member('shop', 'new', { running: false })), 'delete');
    const labels = { 'com.docker.compose.project': 'shop' };
    assert.equal(actionFor(container('by-hand', { labels })), undefined);
  });

  it('refuses a project of which a container is blocked', () => {
    const changed = member('shop', 'db', { env: ['RELEASE=bad'] });
    const rival = container('rival', { ports: { '80/tcp': '80' } });
    const backup = engineBackup([member('shop', 'db'), web]);
    const plan = planOf(backup, engineWith([changed, rival]), replace);
    assert.deepEqual(
      [plan[web.id]?.code, plan[changed.id]?.code],
      ['portTaken', 'stackIncomplete'],
    );
  });

  it('keeps the named containers stopped, and those that need them', () => {
    const labels = { 'com.docker.compose.depends_on': 'mailer:service_started:false' };
    const all = [member('shop', 'mailer'), member('shop', 'queue', { labels }), web];
    const answers = { withoutContainers: 'mailer' };
    const plan = planOf(engineBackup(all), engineWith([]), { answers });
    assert.deepEqual(
      all.map(({ id }) => plan[id]?.code),
      ['keptStopped', 'keptStopped', undefined],
    );
  });

  it('starts a stopped container only with "replace", and never one of "compose run"', () => {
    const labels = { 'com.docker.compose.oneoff': 'True' };
    const both = (running: boolean) => [
      member('shop', 'app', { running }),
      member('shop', 'run', { running, labels }),
    ];
    const actions = (choices: RestoreChoices) =>
      Object.values(planOf(engineBackup(both(true)), engineWith(both(false)), choices)).map(
        ({ action }) => action,
      );
    assert.deepEqual(actions({}), ['leave', 'leave']);
    assert.deepEqual(actions(replace), ['update', 'leave']);
  });

  describe('with data that a running container writes', () => {
    const mounts = [bind('/srv/shop/db')];
    const saved = member('shop', 'db', { mounts });
    const codeWith = (live: Definition, choices: RestoreChoices = {}, more: Definition[] = []) =>
      planOf(engineBackup([saved, ...more]), engineWith([live]), choices)[saved.id]?.code;

    it('starts no second writer, whatever its name', () => {
      const changed = member('shop', 'db', { mounts, env: ['A=b'] });
      assert.equal(codeWith(changed, { conflict: 'rename' }), 'secondWriter');
      assert.equal(codeWith(member('store', 'db', { mounts })), 'secondWriter');
      assert.equal(codeWith(changed, replace), undefined);
    });

    it('starts a container beside a reader, a file manager, or its partner in the backup', () => {
      const worker = member('shop', 'worker', { mounts });
      assert.equal(codeWith(worker, {}, [worker]), undefined);
      const reader = container('reader', { mounts: [bind('/srv/shop/db', '/data', false)] });
      assert.equal(codeWith(reader), undefined);
      const files = container('files', { image: 'files:1', mounts: [bind('/srv', '/srv')] });
      assert.equal(codeWith(files), undefined);
    });
  });

  const needs = (service: string) => ({
    labels: { 'com.docker.compose.depends_on': `${service}:service_started:false` },
  });
  const content = (bytes: number) => ({ folder: 'any', sha256: 'a', bytes });

  it('starts containers with fixed addresses before those that could take them', () => {
    const fixed = (service: string, IPv4Address: string, shape: ContainerShape = {}) => {
      const one = member('shop', service, shape);
      const Networks = { outer: { IPAMConfig: { IPv4Address } } };
      return { ...one, value: { ...one.value, NetworkSettings: { Networks } } };
    };
    const app = member('shop', 'app', { networks: ['outer'] });
    const all = [app, db, fixed('proxy', '10.1.0.9', needs('db')), fixed('vpn', '10.1.0.2')];
    assert.deepEqual(
      sortByDependencies(all).map(({ name }) => name),
      ['shop-vpn', 'shop-db', 'shop-proxy', 'shop-app'],
    );
  });

  it('starts no new container on a folder that stays in conflict, nor those that need it', () => {
    const name = 'srv/shop/db';
    const id = `folder/node1/${name}`;
    const value = { Name: name, Type: 'folder', Labels: {}, Parents: [], Exclude: [], Without: [] };
    const app = member('shop', 'app', needs('db'));
    const all = [
      network,
      { id, kind: 'folder', name, node: 'node1', value } as const,
      db,
      app,
      web,
    ];
    const backup = { ...engineBackup(all), contents: new Map([[id, content(9000)]]) };
    const folders = new Map([[id, { state: 'differs' } as const]]);
    const facts = { images: new Map(), contents: new Map(), folders };
    const plan = (choices: RestoreChoices) => planOf(backup, engineWith([]), choices, { facts });
    const codes = (choices: RestoreChoices) =>
      [db, app, web].map((one) => plan(choices)[one.id]?.code);
    assert.deepEqual(codes({}), ['dataNotRestored', 'dataNotRestored', undefined]);
    assert.match(
      plan({})[db.id]?.reason ?? '',
      /\/srv\/shop\/db .*--conflict replace.*docker start shop-db/,
    );
    for (const choices of [replace, { except: [id] }])
      assert.deepEqual(codes(choices), [undefined, undefined, undefined]);
  });

  const folder = (last: string): Definition => {
    const name = `srv/shop/${last}`;
    const value = { Name: name, Type: 'folder', Labels: {}, Parents: [], Exclude: [], Without: [] };
    return { id: `folder/node1/${name}`, kind: 'folder', name, node: 'node1', value };
  };

  it('replaces the matching folders that any stopped container can write to', () => {
    const names = ['db', 'uploads', 'static', 'posts', 'other'];
    const places = names.map(folder);
    const mount = (name: string, RW = true) => bind(`/srv/shop/${name}`, `/${name}`, RW);
    const users = [
      member('shop', 'db', { mounts: [mount('db')] }),
      member('shop', 'web', { mounts: [mount('uploads'), mount('static', false)] }),
      member('blog', 'web', { mounts: [mount('uploads', false), mount('posts')] }),
      container('lone', { mounts: [mount('other')] }),
    ];
    const contents = new Map(places.map(({ id }) => [id, content(9000)]));
    const backup = { ...engineBackup([...places, ...users]), contents };
    const folders = new Map([[folder('db').id, { state: 'differs' } as const]]);
    const facts = { images: new Map(), contents: new Map(), folders };
    const replaced = (choices: RestoreChoices) => {
      const plan = planOf(backup, engineWith(users), choices, { facts });
      return names.filter((name) => plan[folder(name).id]?.action === 'update');
    };
    assert.deepEqual(replaced(replace), ['db', 'uploads', 'posts']);
    assert.deepEqual(replaced({ ...replace, except: [folder('uploads').id] }), ['db']);
  });

  it('does not replace one folder of a program while the backup lacks its other one', () => {
    const [data, log, other] = [folder('db'), folder('log'), folder('other')];
    const mounts = [bind('/srv/shop/db'), bind('/srv/shop/log', '/log')];
    const user = member('shop', 'db', { mounts });
    const contents = new Map([log, other].map(({ id }) => [id, content(9000)]));
    const backup = { ...engineBackup([data, log, other, user]), contents };
    const folders = new Map([log, other].map(({ id }) => [id, { state: 'differs' } as const]));
    const facts = { images: new Map(), contents: new Map(), folders };
    const actions = (choices: RestoreChoices) => {
      const plan = planOf(backup, engineWith([user]), choices, { facts });
      return [log, other].map(({ id }) => plan[id]?.action);
    };
    assert.deepEqual(actions(replace), ['cannot', 'update']);
    assert.deepEqual(actions({ ...replace, except: [data.id] }), ['update', 'update']);
  });

  it('does not promise to start a container that is not in the backup', () => {
    const source = engineBackup([web]);
    const target = engineWith([member('shop', 'web', { env: ['A=b'] }), member('shop', 'added')]);
    const facts = { images: new Map(), contents: new Map() };
    const planning = emptyPlanning({ source, target, facts, choices: replace, payloads: {} });
    const lines = projectNotices(Object.values(planOf(source, target, replace)), planning);
    assert.deepEqual(
      lines.map(({ code, detail }) => [code, detail?.split('.')[0]]),
      [['swarm.containersStopped', 'shop-web']],
    );
  });

  it('looks after the owner of a volume only if its content may be empty', () => {
    const mounts = ['empty', 'full', 'unsaved'].map((Name) => ({ Type: 'volume', Name }));
    const contents = new Map([
      ['volume/node1/empty', content(2560)],
      ['volume/node1/full', content(9000)],
    ]);
    assert.deepEqual(possiblyEmptyVolumes(container('app', { mounts }), { contents }), ['empty']);
  });

  it('says how Compose finds a project that is restored to another folder', () => {
    const labels = { 'com.docker.compose.project.working_dir': '/srv/shop' };
    const source = engineBackup([member('shop', 'app', { labels })]);
    const changes = Object.values(planOf(source, engineWith([])));
    const [line] = moveNotices(source, { answers: { 'folder:/srv/shop': '/srv/new' } }, changes);
    assert.match(line?.detail ?? '', /`docker compose -p shop`/);
  });

  it('warns that a project in another folder takes the place of the existing one', () => {
    const appIn = (folder: string) =>
      member('shop', 'app', {
        labels: { 'com.docker.compose.project.working_dir': folder },
        mounts: [bind(folder)],
      });
    const source = engineBackup([appIn('/srv/shop')]);
    const answers = { 'folder:/srv/shop': '/srv/new' };
    const planned = (live: Definition[], more: RestoreChoices = {}) => {
      const [choices, target] = [{ answers, ...more }, engineWith(live)];
      const changes = Object.values(planOf(moveFolders(source, choices), target, choices));
      const [line] = takeoverWarnings(source, { choices, target }, changes);
      return { line, states: [changes[0]?.action, line?.severity] };
    };
    const { line, states } = planned([appIn('/srv/shop')]);
    assert.match(
      `${line?.title} ${line?.detail}`,
      /shop.*not get a copy.*volumes keep their names/,
    );
    assert.deepEqual(states, ['conflict', 'warning']);
    assert.deepEqual(planned([appIn('/srv/shop')], replace).states, ['update', 'warning']);
    assert.equal(planned([appIn('/srv/new')]).line, undefined);
    assert.equal(planned([]).line, undefined);
  });

  it('waits for a health check as long as the engine can take to decide', () => {
    const Healthcheck = { StartPeriod: 60e9, Interval: 2e9, Timeout: 1e9, Retries: 9 };
    assert.equal(healthSeconds({ Config: { Healthcheck } }), 90);
    assert.equal(healthSeconds({ Config: { Healthcheck: { Interval: 0 } } }), 240);
  });
});

describe('the subnet of a restored network', () => {
  const pool = { Subnet: '172.29.0.0/16', Gateway: '172.29.0.1' };
  const isKept = (name: string, config: object, more: object = {}, all: Definition[] = []) => {
    const network = { ...bridge(name, ''), stack: 'shop' };
    const value = { ...network.value, IPAM: { Config: [config] }, ...more };
    return subnetsOf(withFixedSubnets({ ...network, value }, all).value).length > 0;
  };
  /** The checksums are those that Compose 2.40 wrote. */
  const hashed = (hash: string) => ({ Labels: { 'com.docker.compose.config-hash': hash } });

  it('is chosen again if it looks like Docker’s choice, or Compose’s checksum shows that it was', () => {
    assert.equal(isKept('app', pool), false);
    const plain = hashed('cf68f29b281a26ea487d2f198485cc165808337181dfb0f69a28e1186000dcfa');
    assert.equal(isKept('shop_default', { Subnet: '10.7.1.0/24' }, plain), false);
  });

  it('is kept if anything shows that somebody fixed it', () => {
    const fixed = hashed('b72860eacbeefdca2ff54aef5cdee87aaf05a470ba1761dadfecea5e226a0ec3');
    const user = container('user');
    const Networks = { app: { IPAMConfig: { IPv4Address: '172.29.0.9' } } };
    const withAddress = { ...user, value: { ...user.value, NetworkSettings: { Networks } } };
    const kept = [
      isKept('shop_d', pool, fixed),
      isKept('app', { Subnet: pool.Subnet }),
      isKept('app', { Subnet: '172.29.0.0/24', Gateway: pool.Gateway }),
      isKept('app', { ...pool, IPRange: '172.29.5.0/24' }),
      isKept('app', pool, { Driver: 'macvlan' }),
      isKept('app', pool, {}, [withAddress]),
      isKept('app', pool, {}, [file('config', 'srv/shop/compose.yaml', 'subnet: 172.29.0.0/16')]),
    ];
    assert.deepEqual(kept, Array<boolean>(kept.length).fill(true));
  });
});
