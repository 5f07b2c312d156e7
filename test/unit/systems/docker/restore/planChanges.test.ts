import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { askedValueOf } from '../../../../../src/core/model/changeGuards';
import type { RestoreChoices } from '../../../../../src/core/model/model';
import type { PlannedChange } from '../../../../../src/core/model/plan';
import { lostDataNotices } from '../../../../../src/systems/docker/swarm/restore/lostData';
import { planObjects } from '../../../../../src/systems/docker/restore/plan/planner';
import type { VolumeState } from '../../../../../src/systems/docker/changes/model';
import { objectAt } from '../../../../../src/systems/shared/jsonValues';
import { definitionsOf } from '../../../../support/swarm/definitions';
import { DEFINITION_KINDS } from '../../../../../src/systems/docker/archive/layout';
import {
  config,
  network,
  node,
  planOf,
  secret,
  service,
  sourceWith,
  targetWith,
  volume,
} from '../../../../support/swarm/restoring';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

const shop = {
  nodes: [node('node1', { Labels: { disk: 'ssd' } })],
  networks: [network('front', '10.0.5.0/24')],
  secrets: [secret('key')],
  configs: [config('app', 'a = 1')],
  volumes: [volume('data')],
  services: [
    service('web', {
      networks: ['front'],
      secrets: ['key'],
      configs: ['app'],
      volumes: ['data'],
      constraints: ['node.labels.disk == ssd'],
      labels: { 'com.docker.stack.namespace': 'shop' },
    }),
  ],
};
const same = new Map<string, VolumeState>([['volume/node1/data', 'same']]);
const images = new Map<string, 'found' | 'missing'>();
const key = { 'secret/key': base64('hush') };

describe('the plan of a swarm restore', () => {
  it('creates everything in dependency order on an empty cluster', () => {
    const changes = planObjects({
      source: sourceWith(shop),
      target: targetWith({}),
      facts: { images, contents: new Map() },
      choices: {},
      payloads: key,
    });
    assert.deepEqual(
      changes.map(({ id, action }) => `${id} ${action}`),
      [
        'node/node1 update',
        'network/front create',
        'secret/key create',
        'config/app create',
        'volume/node1/data create',
        'service/web create',
      ],
    );
    assert.ok(changes.every(({ chosen, destructive }) => chosen && destructive !== true));
    const kinds = changes.map(({ kind }) => DEFINITION_KINDS.findIndex((one) => one === kind));
    assert.deepEqual(kinds, [...kinds].sort());
    assert.equal(changes.at(-1)?.group, 'shop');
    assert.equal(changes[4]?.bytes, 2048);
  });

  it('changes nothing on the same cluster, whatever the definitions are', async () => {
    const name = fc.stringMatching(/^[a-z][a-z0-9]{0,8}$/);
    const names = fc.uniqueArray(name, { maxLength: 5 });
    const clusters = fc
      .tuple(names, names, names, names, names, fc.integer({ min: 1, max: 5 }))
      .map(([networks, secrets, configs, volumes, services, replicas]) => ({
        nodes: [node('node1', { Labels: { a: 'b' } }), node('node2')],
        networks: networks.map((one, i) => network(one, `10.1.${i}.0/24`)),
        secrets: secrets.map((one) => secret(one)),
        configs: configs.map((one) => config(one, `data of ${one}`)),
        volumes: volumes.map((one) => volume(one, { Labels: { of: one } })),
        services: services.map((one) =>
          service(one, {
            networks,
            secrets,
            configs,
            volumes,
            mode: { Replicated: { Replicas: replicas } },
            constraints: ['node.id == id-node2'],
          }),
        ),
      }));
    await fc.assert(
      fc.property(clusters, fc.constantFrom('skip', 'replace', 'rename'), (lists, conflict) => {
        const source = sourceWith(lists);
        const contents = new Map(source.definitions.map(({ id }) => [id, 'same'] as const));
        const facts = { images, contents };
        const plan = planOf(source, targetWith(lists), { conflict }, { facts });
        for (const { id, action } of Object.values(plan)) assert.equal(action, 'leave', id);
      }),
      { numRuns: 60 },
    );
  });

  describe('for an object that exists and differs', () => {
    const live = targetWith({
      networks: [network('front', '10.0.5.0/24', { Labels: { other: 'yes' } })],
      secrets: [secret('key')],
      configs: [config('app', 'a = 2')],
      volumes: [volume('data')],
      services: [service('web', { image: 'busybox:2' })],
    });
    const facts = { images, contents: new Map([['volume/node1/data', 'differs' as const]]) };

    it('skips it by default', () => {
      const plan = planOf(sourceWith(shop), live, {}, { facts });
      for (const id of ['network/front', 'config/app', 'volume/node1/data', 'service/web']) {
        assert.equal(plan[id]?.action, 'conflict', id);
        assert.equal(plan[id].code, 'differs');
        assert.ok((plan[id].differences ?? []).length > 0, id);
      }
      assert.equal(plan['secret/key']?.action, 'leave');
    });

    it('replaces what can be replaced, and says what is lost', () => {
      const plan = planOf(sourceWith(shop), live, { conflict: 'replace' }, { facts });
      assert.equal(plan['network/front']?.action, 'update');
      assert.equal(plan['network/front'].destructive, true);
      assert.equal(plan['config/app']?.action, 'create');
      assert.match(plan['config/app'].target ?? '', /^app-[0-9a-f]{8}$/);
      assert.equal(plan['volume/node1/data']?.action, 'update');
      assert.equal(plan['volume/node1/data'].destructive, true);
      assert.equal(plan['service/web']?.action, 'update');
      assert.ok(plan['service/web'].differences?.includes('TaskTemplate.ContainerSpec.Image'));
    });

    it('restores it under a free new name if renaming is selected', () => {
      const source = sourceWith(shop);
      const choices = { conflict: 'rename' } as const;
      const plan = planOf(source, live, choices, { facts, payloads: key });
      assert.equal(plan['service/web']?.target, 'web-restored');
      assert.equal(plan['config/app']?.target, 'app-restored');
      assert.equal(plan['volume/node1/data']?.target, 'data-restored');
      assert.equal(plan['network/front']?.target, 'front-restored');
      assert.equal(plan['network/front'].code, 'subnetTaken');
    });

    it('uses the next free name if a different object has the first', () => {
      const taken = targetWith({
        services: [service('web', { image: 'b' }), service('web-restored')],
      });
      const plan = planOf(sourceWith({ services: [service('web')] }), taken, {
        conflict: 'rename',
      });
      // That service was created by an earlier run, and matches the backup.
      assert.equal(plan['service/web']?.action, 'leave');
      const other = targetWith({
        services: [service('web', { image: 'b' }), service('web-restored', { image: 'c' })],
      });
      const next = planOf(sourceWith({ services: [service('web')] }), other, {
        conflict: 'rename',
      });
      assert.equal(next['service/web']?.target, 'web-restored-2');
    });

    it('prefers the conflict policy of the object to the default policy', () => {
      const choices = { conflict: 'replace', conflicts: { 'service/web': 'skip' } } as const;
      const plan = planOf(sourceWith(shop), live, choices, { facts });
      assert.equal(plan['service/web']?.action, 'conflict');
      assert.equal(plan['config/app']?.action, 'create');
    });

    it('uses the name that the user entered', () => {
      const choices = { rename: { 'service/web': 'shop-web' } };
      const plan = planOf(sourceWith({ services: [service('web')] }), live, choices);
      assert.equal(plan['service/web']?.action, 'create');
      assert.equal(plan['service/web'].target, 'shop-web');
      const clash = planOf(sourceWith({ services: [service('web', { image: 'x' })] }), live, {
        rename: { 'service/web': 'web' },
      });
      assert.equal(clash['service/web']?.code, 'nameTaken');
    });
  });

  describe('for volumes with the same name on several nodes', () => {
    const two = { nodes: [node('node1'), node('node2')] };
    const mounting = (name: string) => ({
      definitions: [
        ...definitionsOf({ ...two, services: [service('web', { volumes: [name] })] }),
        ...definitionsOf({ volumes: [volume('data'), volume('data-1')] }, 'node1'),
        ...definitionsOf({ volumes: [volume('data')] }, 'node2'),
      ],
    });
    const source = (name: string) => ({ ...sourceWith({}), ...mounting(name) });
    const web = (name: string, rename: Record<string, string>, accept: string[] = []) =>
      planOf(source(name), targetWith(two), { rename, accept })['service/web'];

    it('blocks their service if they would get different names', () => {
      assert.equal(web('data', {})?.action, 'create');
      const one = { 'volume/node1/data': 'other' };
      const plan = web('data', one);
      assert.deepEqual(
        [plan?.action, plan?.code, plan?.acceptable],
        ['cannot', 'volumeSplit', true],
      );
      assert.match(plan?.reason ?? '', /other on node1 and data on node2/);
      assert.equal(web('data', one, ['volumeSplit'])?.action, 'create');
      const both = { ...one, 'volume/node2/data': 'other' };
      assert.deepEqual([web('data', both)?.action, web('data', both)?.code], ['create', undefined]);
    });

    it('blocks their service if a per-task name template would no longer match', () => {
      assert.equal(web('data-{{.Task.Slot}}', {})?.action, 'create');
      assert.equal(web('data-{{.Task.Slot}}', { 'volume/node1/data': 'x' })?.action, 'create');
      const plan = web('data-{{.Task.Slot}}', { 'volume/node1/data-1': 'other' });
      assert.equal(plan?.code, 'volumeSplit');
      assert.match(plan.reason ?? '', /data-1 \(as other\)/);
    });
  });

  describe('for networks and volumes in use', () => {
    const target = targetWith(
      {
        networks: [network('front', '10.0.5.0/24', { Attachable: true })],
        volumes: [volume('data')],
      },
      {
        networkUsers: new Map([['front', ['service a', 'service b']]]),
        volumeUsers: new Map([['volume/node1/data', ['container db']]]),
      },
    );
    const source = sourceWith({ networks: shop.networks, volumes: shop.volumes });
    const facts = { images, contents: new Map([['volume/node1/data', 'differs' as const]]) };

    it('never replaces a network in use', () => {
      const plan = planOf(source, target, { conflict: 'replace', accept: ['inUse'] }, { facts });
      assert.equal(plan['network/front']?.action, 'cannot');
      assert.equal(plan['network/front'].code, 'inUse');
      assert.match(plan['network/front'].reason ?? '', /service a, service b/);
    });

    it('writes into a volume in use only if that is accepted', () => {
      const plan = planOf(source, target, { conflict: 'replace' }, { facts });
      assert.equal(plan['volume/node1/data']?.action, 'cannot');
      assert.equal(plan['volume/node1/data'].acceptable, true);
      const accept = ['volumeInUse'];
      const told = planOf(source, target, { conflict: 'replace', accept }, { facts });
      assert.equal(told['volume/node1/data']?.action, 'update');
      assert.equal(told['volume/node1/data'].destructive, true);
      assert.match(told['volume/node1/data'].reason ?? '', /not in the backup stay/);
    });

    it('stops the services that use a volume, and names what is deleted with them', () => {
      const volumeUsers = new Map([['volume/node1/data', ['service db']]]);
      const inUse = (more: Partial<typeof target>) =>
        targetWith(
          { volumes: [volume('data')], services: [service('db')] },
          { volumeUsers, ...more },
        );
      const choices = { conflict: 'replace' } as const;
      const plan = planOf(source, inUse({}), choices, { facts })['volume/node1/data'];
      assert.deepEqual([plan?.action, plan?.destructive, plan?.stops], ['update', true, ['db']]);
      assert.match(plan?.reason ?? '', /The service db is stopped/);
      const unnamed = { node: 'node1', name: 'a'.repeat(64), path: '/cache' };
      const live = inUse({ unnamedVolumes: new Map([['db', [unnamed]]]) });
      const [item] = lostDataNotices(plan ? [plan] : [], { source, target: live, choices });
      assert.deepEqual([item?.severity, item?.destructive], ['info', true]);
      assert.match(item?.detail ?? '', /db at \/cache on node1/);
      // A container that belongs to no service must not be stopped.
      const both = new Map([['volume/node1/data', ['service db', 'container tool']]]);
      const other = planOf(source, inUse({ volumeUsers: both }), choices, { facts });
      assert.equal(other['volume/node1/data']?.code, 'volumeInUse');
    });

    it('refuses to empty an unnamed volume, unless the backup shows that this is right', () => {
      const name = 'a'.repeat(64);
      const saved = sourceWith({ volumes: [volume(name)], services: [service('db')] });
      const id = `volume/node1/${name}`;
      const unnamedVolumes = new Map([['db', [{ node: 'node1', name, path: '/data' }]]]);
      const live = targetWith({ services: [service('db')] }, { unnamedVolumes });
      const refusal = (change: object, parts: string[], fileBytes = 5, accept: string[] = []) => {
        const volumes = [{ id, node: 'node1', mountedBy: { service: 'db', path: '/data' } }];
        const manifest = { ...saved.manifest, parts, volumes };
        const contents = new Map([[id, { fileBytes }]]);
        const backup = { ...saved, manifest, contents } as unknown as typeof saved;
        const changes = [{ action: 'update', chosen: true, ...change } as PlannedChange];
        return lostDataNotices(changes, { source: backup, target: live, choices: { accept } }).find(
          ({ code }) => code === 'swarm.unnamedNotRestored',
        )?.severity;
      };
      const stopping = { id: 'volume/node1/other', kind: 'volume', name: 'other', stops: ['db'] };
      const updating = { id: 'service/db', kind: 'service', name: 'db' };
      assert.equal(refusal(stopping, ['volumes']), 'blocker');
      assert.equal(refusal(stopping, ['volumes'], 5, ['swarm.unnamedNotRestored']), 'warning');
      assert.equal(refusal(stopping, ['volumes'], 0), undefined);
      assert.equal(refusal(updating, ['volumes']), undefined);
      assert.equal(refusal(updating, ['definitions']), 'blocker');
      assert.equal(refusal({ ...updating, action: 'delete' }, ['definitions']), undefined);
    });

    it('says that a volume in memory starts empty', () => {
      const memory = volume('data', { Options: { type: 'tmpfs', device: 'tmpfs' } });
      const plan = planOf(sourceWith({ volumes: [memory] }), targetWith({}))['volume/node1/data'];
      assert.equal(plan?.action, 'create');
      assert.match(plan.reason ?? '', /in memory \(tmpfs\), so it starts empty/);
    });

    it('never gives two volumes one name on one node', () => {
      const twins = {
        ...sourceWith({}),
        definitions: [
          ...definitionsOf({ volumes: [volume('data')] }, 'old1'),
          ...definitionsOf({ volumes: [volume('data')] }, 'old2'),
        ],
      };
      const answers = { 'node:old1': 'node1', 'node:old2': 'node1' };
      const plan = planOf(twins, targetWith({}), { answers });
      assert.equal(plan['volume/old1/data']?.action, 'create');
      assert.equal(plan['volume/old2/data']?.code, 'nameTaken');
      const rename = { 'volume/old2/data': 'other' };
      const apart = planOf(twins, targetWith({}), { answers, rename });
      assert.equal(apart['volume/old2/data']?.action, 'create');
    });

    it('recreates a volume that an earlier run left half-restored, and fills an empty one', () => {
      const free = targetWith({ volumes: [volume('data')] });
      const on = (state: VolumeState) =>
        planOf(
          source,
          free,
          {},
          { facts: { images, contents: new Map([['volume/node1/data', state]]) } },
        )['volume/node1/data'];
      assert.equal(on('restored')?.action, 'conflict');
      assert.match(on('restored')?.reason ?? '', /restored from this backup before/);
      assert.equal(on('empty')?.action, 'update');
      assert.equal(on('empty')?.destructive, undefined);
      assert.equal(on('unknown')?.action, 'conflict');
    });
  });

  it('reports missing secret values, and the services that depend on them', () => {
    const source = sourceWith(shop);
    const plan = planOf(source, targetWith({}));
    assert.equal(plan['secret/key']?.code, 'payloadMissing');
    assert.deepEqual(askedValueOf(plan['secret/key']), {
      title: 'Value of secret key',
      given: false,
    });
    assert.equal(plan['service/web']?.code, 'dependencyMissing');
    assert.match(plan['service/web'].reason ?? '', /secret key/);
    const given = planOf(source, targetWith({}), {}, { payloads: key });
    assert.equal(askedValueOf(given['secret/key'] ?? assert.fail())?.given, true);
    assert.equal(given['service/web']?.action, 'create');
    assert.ok(!JSON.stringify(given).includes(key['secret/key']));
  });

  it('refuses a secret value that no engine accepts', () => {
    const source = sourceWith({ secrets: [secret('key')] });
    for (const [payload, why] of [
      ['%%%%', /not base64/],
      [Buffer.alloc(512_000).toString('base64'), /512000 bytes/],
    ] as const) {
      const plan = planOf(source, targetWith({}), {}, { payloads: { 'secret/key': payload } });
      assert.equal(plan['secret/key']?.code, 'payloadUnusable');
      assert.equal(plan['secret/key'].action, 'cannot');
      assert.match(plan['secret/key'].reason ?? '', why);
      assert.ok(!JSON.stringify(plan).includes(payload));
    }
  });

  it('selects a stack, an object or the volume of a node, and honours exceptions', () => {
    const source = sourceWith(shop);
    const chosen = (choices: Parameters<typeof planOf>[2]) =>
      Object.values(planOf(source, targetWith({}), choices))
        .filter((change) => change.chosen)
        .map(({ id }) => id);
    assert.deepEqual(chosen({ only: [{ kind: 'stack', name: 'shop' }] }), ['service/web']);
    assert.deepEqual(chosen({ only: [{ kind: 'volume', name: 'node1/data' }] }), [
      'volume/node1/data',
    ]);
    assert.deepEqual(chosen({ only: [{ kind: 'volume', name: 'data' }] }), ['volume/node1/data']);
    assert.ok(!chosen({ except: ['service/web'] }).includes('service/web'));
  });

  it('cannot create a service whose network is neither selected nor present', () => {
    const only = [{ kind: 'service', name: 'web' }];
    const source = sourceWith({
      networks: shop.networks,
      services: [service('web', { networks: ['front'] })],
    });
    assert.equal(
      planOf(source, targetWith({}), { only })['service/web']?.code,
      'dependencyMissing',
    );
    const there = targetWith({ networks: shop.networks });
    assert.equal(planOf(source, there, { only })['service/web']?.action, 'create');
  });

  it('reports node labels that no node has, unless they are restored too', () => {
    const services = [service('web', { constraints: ['node.labels.disk == ssd'] })];
    const back = sourceWith({ nodes: shop.nodes, services });
    assert.equal(planOf(back, targetWith({}))['service/web']?.action, 'create');
    const choices = { except: ['node/node1'] };
    const without = planOf(back, targetWith({}), choices)['service/web'];
    assert.equal(without?.code, 'nodeLabelGone');
    assert.equal(without.acceptable, true);
    const accepted = planOf(back, targetWith({}), { ...choices, accept: ['nodeLabelGone'] });
    assert.equal(accepted['service/web']?.action, 'create');
  });

  it('restores a job, with or without the option that 0.5.0 needed', () => {
    const job = service('migrate');
    Object.assign(objectAt(job, 'Spec'), { Mode: { ReplicatedJob: {} } });
    const decided = (choices: RestoreChoices) => {
      const change = planOf(sourceWith({ services: [job] }), targetWith({}), choices);
      const { action, code, acceptable } = change['service/migrate'] ?? {};
      return action === 'cannot' ? [code, acceptable] : action;
    };
    assert.equal(decided({}), 'create');
    assert.equal(decided({ answers: { withoutContainers: 'yes' } }), 'create');
  });

  it('reports a missing image, which can be accepted', () => {
    const source = sourceWith({ services: [service('web', { image: 'shop:1@sha256:aa' })] });
    const facts = { images: new Map([['shop:1@sha256:aa', 'missing' as const]]), contents: same };
    const plan = planOf(source, targetWith({}), {}, { facts });
    assert.equal(plan['service/web']?.code, 'imageMissing');
    const accept = ['imageMissing'];
    assert.equal(
      planOf(source, targetWith({}), { accept }, { facts })['service/web']?.action,
      'create',
    );
    const answers = { stripDigest: 'yes' };
    assert.equal(
      planOf(source, targetWith({}), { answers }, { facts })['service/web']?.action,
      'create',
    );
  });

  it('reports a subnet that another network uses, and creates the network if that is accepted', () => {
    const source = sourceWith({ networks: [network('front', '10.0.5.0/24')] });
    const target = targetWith({ networks: [network('other', '10.0.4.0/22')] });
    const plan = planOf(source, target);
    assert.equal(plan['network/front']?.code, 'subnetTaken');
    assert.match(plan['network/front'].reason ?? '', /other/);
    const accepted = planOf(source, target, { accept: ['subnetTaken'] });
    assert.equal(accepted['network/front']?.action, 'create');
  });

  it('reports a port that another service publishes', () => {
    const ports = [
      { Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080, PublishMode: 'ingress' },
    ];
    const source = sourceWith({ services: [service('web', { ports })] });
    const target = targetWith({ services: [service('old', { ports })] });
    assert.equal(planOf(source, target)['service/web']?.code, 'portTaken');
  });

  it('replaces a missing node with the only other node, or with the selected one', () => {
    const source = sourceWith({ nodes: [node('node1')], volumes: [volume('data')] });
    const one = targetWith({ nodes: [node('fresh')] });
    assert.equal(planOf(source, one)['volume/node1/data']?.action, 'create');
    assert.equal(planOf(source, one)['node/node1']?.target, 'fresh');
    const two = targetWith({ nodes: [node('a'), node('b')] });
    assert.equal(planOf(source, two)['volume/node1/data']?.code, 'nodeMissing');
    const answers = { 'node:node1': 'b' };
    assert.equal(planOf(source, two, { answers })['volume/node1/data']?.action, 'create');
  });

  it('never maps a node that left before the backup to an existing node', () => {
    const constrained = (constraint: string) =>
      sourceWith({
        nodes: [node('node1')],
        services: [service('web', { constraints: [constraint] })],
      });
    const planned = (constraint: string) =>
      planOf(constrained(constraint), targetWith({}))['service/web'];
    assert.deepEqual(
      [planned('node.id!=gone')?.action, planned('node.id!=gone')?.reason],
      ['create', undefined],
    );
    const bound = planned('node.id == gone');
    assert.deepEqual([bound?.code, bound?.acceptable], ['nodeLabelGone', true]);
    assert.match(bound?.reason ?? '', /node gone/);
    // If the backup and the target each have one node, they are matched regardless of ID.
    const other = targetWith({ nodes: [node('fresh')] });
    const same = planOf(constrained('node.id == id-node1'), other)['service/web'];
    assert.equal(same?.action, 'create');
    const live = targetWith({ services: [service('web', { constraints: ['node.id!=gone'] })] });
    assert.equal(planOf(constrained('node.id!=gone'), live)['service/web']?.action, 'leave');
  });

  it('adds labels to a node that has its own, and never changes its role', () => {
    const wanted = node('node1', { Labels: { disk: 'ssd' }, Role: 'manager' });
    const source = sourceWith({ nodes: [wanted] });
    const target = targetWith({
      nodes: [node('node1', { Labels: { mine: '1' }, Role: 'worker' })],
    });
    const change = planOf(source, target)['node/node1'];
    assert.equal(change?.action, 'update');
    assert.equal(change.destructive, undefined);
    assert.match(change.reason ?? '', /roles are not changed/);
    const other = targetWith({ nodes: [node('node1', { Labels: { disk: 'hdd' } })] });
    assert.equal(planOf(source, other)['node/node1']?.action, 'conflict');
    const replaced = planOf(source, other, { conflict: 'replace' })['node/node1'];
    assert.equal(replaced?.destructive, true);
  });

  it('needs an address to create a swarm, and restores swarm settings only if selected', () => {
    const own = {
      swarm: {
        ID: 's',
        Spec: { Name: 'default', Orchestration: { TaskHistoryRetentionLimit: 9 } },
      },
    };
    const source = sourceWith(own);
    const none = targetWith({}, { swarm: false, state: 'inactive', definitions: [] });
    assert.equal(planOf(source, none)['swarm']?.action, 'cannot');
    const made = planOf(source, none, { answers: { initSwarm: '10.0.0.1' } });
    assert.equal(made['swarm']?.action, 'create');
    const live = targetWith({
      swarm: {
        ID: 't',
        Spec: { Name: 'default', Orchestration: { TaskHistoryRetentionLimit: 5 } },
      },
    });
    assert.equal(planOf(source, live)['swarm']?.action, 'leave');
    const byName = planOf(source, live, { only: [{ kind: 'swarm', name: 'swarm' }] });
    assert.equal(byName['swarm']?.action, 'update');
  });
});
