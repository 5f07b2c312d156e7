import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import type { JsonObject } from '../../../../../src/systems/shared/jsonValues';
import type { Definition } from '../../../../../src/systems/docker/archive/layout';
import {
  differingPaths,
  nameMapOf,
  portable,
  portableText,
} from '../../../../../src/systems/docker/objects/portable';
import { projectFolder } from '../../../../support/snapshots/fixtures';
import { definition, definitionsOf, type EngineLists } from '../../../../support/swarm/definitions';

/** A deployed stack, recorded from engine 20.10. */
const SHOP = join(projectFolder, 'test/unit/systems/docker/objects/fixtures/shop.json');
const definitions = definitionsOf(JSON.parse(readFileSync(SHOP, 'utf8')) as EngineLists);
const names = nameMapOf(definitions);
const of = (id: string) => portable(definition(definitions, id), names);

/** The definition with its JSON changed. */
function changed(id: string, change: (value: JsonObject) => void): Definition {
  const original = definition(definitions, id);
  const value = structuredClone(original.value) as JsonObject;
  change(value);
  return { ...original, value };
}
function differs(id: string, change: (spec: Spec) => void): string[] {
  const other = changed(id, (value) => change(value.Spec));
  return differingPaths(of(id), portable(other, names));
}

/* eslint-disable @typescript-eslint/no-explicit-any -- specs are changed in all kinds of places */
type Spec = any;

function shuffled(value: unknown, seed: () => number): unknown {
  if (Array.isArray(value)) return value.map((item) => shuffled(item, seed));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .map(([key, item]) => ({ key, item: shuffled(item, seed), at: seed() }))
      .sort((a, b) => a.at - b.at)
      .map(({ key, item }) => [key, item]),
  );
}

describe('a portable definition', () => {
  it('shows that a secret was replaced, and still counts it as equivalent for a restore', () => {
    const secret = (CreatedAt: string) => {
      const value = { CreatedAt, Spec: { Name: 'db' } };
      return portable({ id: 'secret/db', kind: 'secret', name: 'db', value }, names);
    };
    const old = secret('2026-01-01T00:00:00Z');
    const replaced = secret('2026-02-01T00:00:00Z');
    assert.notEqual(portableText(old), portableText(replaced));
    assert.deepEqual(differingPaths(old, replaced), []);
  });

  it('refers to networks, secrets and configs by name, and contains no ID of its cluster', () => {
    const ids = definitions.flatMap(({ value }) => [value.Id, value.ID]).filter(Boolean);
    assert.ok(ids.length > 8);
    for (const one of definitions) {
      const text = portableText(portable(one, names));
      for (const id of ids) assert.ok(!text.includes(String(id)), `${one.id} has ${String(id)}`);
    }
    const text = portableText(of('service/shop_web'));
    for (const name of ['shop_front', 'shop_back', 'shop_key', 'outside', 'shop_conf']) {
      assert.ok(text.includes(`"${name}"`), name);
    }
  });

  it('uses the host name in a node constraint', () => {
    const nodeId = String(definition(definitions, 'node/node1').value.ID);
    const found = portable(
      changed('service/shop_web', (value) => {
        (value.Spec as Spec).TaskTemplate.Placement.Constraints = [` node.id == ${nodeId}`];
      }),
      names,
    );
    assert.deepEqual((found.body.TaskTemplate as Spec).Placement.Constraints, ['node.id==@node1']);
  });

  it('omits engine defaults, however they are written', () => {
    const plain = 'service/shop_plain';
    assert.deepEqual(
      differs(plain, (spec) => {
        spec.UpdateConfig = {
          Parallelism: 1,
          FailureAction: 'pause',
          Monitor: 5e9,
          MaxFailureRatio: 0,
          Order: 'stop-first',
        };
        spec.RollbackConfig = { Parallelism: 1, FailureAction: 'pause', Order: 'stop-first' };
        spec.TaskTemplate.RestartPolicy = { Condition: 'any', Delay: 5e9, MaxAttempts: 0 };
        spec.TaskTemplate.ContainerSpec.StopGracePeriod = 10e9;
        spec.TaskTemplate.ContainerSpec.DNSConfig = {};
        spec.TaskTemplate.ContainerSpec.Mounts = null;
        spec.TaskTemplate.Resources = { Limits: {}, Reservations: { NanoCPUs: 0 } };
        spec.TaskTemplate.ForceUpdate = 7;
        delete spec.TaskTemplate.Placement;
        delete spec.TaskTemplate.Runtime;
        spec.Networks = spec.TaskTemplate.Networks;
        spec.TaskTemplate.Networks = [];
      }),
      [],
    );
  });

  it('keeps zero and false values that differ from the default', () => {
    const at = (change: (spec: Spec) => void) => differs('service/shop_plain', change);
    assert.deepEqual(
      at((spec) => (spec.UpdateConfig = { Parallelism: 0 })),
      ['UpdateConfig'],
    );
    assert.deepEqual(
      at((spec) => (spec.TaskTemplate.RestartPolicy = { Condition: 'any', Delay: 0 })),
      ['TaskTemplate.RestartPolicy'],
    );
    assert.deepEqual(
      at((spec) => (spec.TaskTemplate.ContainerSpec.Init = false)),
      ['TaskTemplate.ContainerSpec.Init'],
    );
    assert.deepEqual(
      at((spec) => (spec.TaskTemplate.ContainerSpec.StopGracePeriod = 0)),
      ['TaskTemplate.ContainerSpec.StopGracePeriod'],
    );
    assert.deepEqual(
      at((spec) => (spec.Mode = { Replicated: { Replicas: 0 } })),
      ['Mode.Global', 'Mode.Replicated'],
    );
    assert.deepEqual(
      at((spec) => (spec.Labels['a.b'] = '')),
      ['Labels["a.b"]'],
    );
    assert.deepEqual(
      at((spec) => spec.TaskTemplate.ContainerSpec.Args.push('')),
      ['TaskTemplate.ContainerSpec.Args'],
    );
  });

  it('names differences by their path, and ignores the order of sets', () => {
    const web = 'service/shop_web';
    const container = (change: (spec: Spec) => void) =>
      differs(web, (spec) => change(spec.TaskTemplate.ContainerSpec));
    assert.deepEqual(
      container((spec) => (spec.Image = 'busybox:other')),
      ['TaskTemplate.ContainerSpec.Image'],
    );
    assert.deepEqual(
      container((spec) => (spec.Mounts[1].ReadOnly = false)),
      ['TaskTemplate.ContainerSpec.Mounts[1].ReadOnly'],
    );
    assert.deepEqual(
      container((spec) => {
        for (const key of ['Env', 'Secrets', 'Ulimits', 'CapabilityAdd']) spec[key].reverse();
      }),
      [],
    );
    assert.deepEqual(
      differs(web, (spec) => {
        spec.TaskTemplate.Networks.reverse();
        spec.TaskTemplate.Networks[0].Aliases.reverse();
        spec.TaskTemplate.Placement.Constraints = ['node.labels.a != b', 'node.role==manager'];
        spec.EndpointSpec.Ports.reverse();
      }),
      [],
    );
    assert.ok(container((spec) => spec.Mounts.reverse()).length > 0, 'the order of mounts counts');
  });

  it('omits the allocated values of a network, and keeps its options', () => {
    const body = of('network/shop_front').body;
    assert.deepEqual(body.Options, { encrypted: '' });
    assert.deepEqual(body.IPAM, { Config: [{ Gateway: '10.77.0.1', Subnet: '10.77.0.0/24' }] });
    assert.equal(body.Attachable, true);
    assert.equal('Id' in body || 'Created' in body || 'Peers' in body, false);
  });

  it('shows the text of a config as lines, other data as base64', () => {
    const text = portableText(of('config/shop_conf'));
    assert.deepEqual(JSON.parse(text), {
      'Data (text)': ['a {{.Service.Name}}', ''],
      Labels: { 'com.docker.stack.namespace': 'shop' },
      Name: 'shop_conf',
      Templating: { Name: 'golang' },
    });
    const bytes = Buffer.from([0xff, 0, 1]).toString('base64');
    const binary = changed('config/shop_conf', (value) => ((value.Spec as Spec).Data = bytes));
    assert.equal(
      (JSON.parse(portableText(portable(binary, names))) as { Data: string }).Data,
      bytes,
    );
  });

  it('keeps integers beyond 2^53 exact, and treats equal numbers and bigints as equal', () => {
    const big = (text: bigint | number) =>
      portable(
        changed('service/shop_web', (value) => {
          (value.Spec as Spec).TaskTemplate.RestartPolicy.MaxAttempts = text;
        }),
        names,
      );
    assert.ok(portableText(big(18446744073709551615n)).includes('18446744073709551615'));
    assert.deepEqual(differingPaths(big(18446744073709551615n), big(18446744073709551614n)), [
      'TaskTemplate.RestartPolicy.MaxAttempts',
    ]);
    assert.deepEqual(differingPaths(big(4n), big(4)), []);
  });

  it('does not depend on the order of keys, and is unchanged when converted again', async () => {
    await fc.assert(
      fc.property(
        fc.iterator(fc.nat(), { minLength: Infinity }),
        fc.nat(definitions.length - 1),
        (seeds, index) => {
          const one = definitions[index] as Definition;
          const first = portable(one, names);
          const value = shuffled(one.value, () => seeds.next().value ?? 0) as Record<
            string,
            unknown
          >;
          assert.equal(portableText(portable({ ...one, value }, names)), portableText(first));
          const wrapped = ['network', 'volume'].includes(one.kind)
            ? first.body
            : { Spec: first.body };
          assert.deepEqual(portable({ ...one, value: wrapped }, names).body, first.body);
        },
      ),
    );
  });
});
