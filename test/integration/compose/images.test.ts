import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import type { RestoreChoices } from '../../../src/core/model/model';
import { readSwarmHead } from '../../../src/systems/docker/archive/walkArchive';
import { startEngine, type RunningEngine } from '../../programs/docker/engine';
import { startRegistry, type RunningRegistry } from '../../programs/docker/registry';
import { actions, changeOf } from '../swarm/support/swarmFixture';
import { ComposeMachine } from './support/composeMachine';

const DB = 'container/node1/shop-db-1';
const WEB = 'container/node1/shop-web-1';
const WITHOUT_IMAGES = { parts: ['definitions', 'volumes'] };

describe('The image that a container ran', () => {
  let registry: RunningRegistry;
  let classic: RunningEngine;
  let containerd: RunningEngine;
  let machine: ComposeMachine;
  let db: string;
  let backup: SourceRef;

  const release = async (on: RunningEngine, name: string, version: string) => {
    const base = (await on.docker('create', 'shell:1')).trim();
    await on.docker('commit', '--change', `LABEL version=${version}`, base, name);
    await on.docker('rm', base);
  };
  const compose = (on: RunningEngine, ...args: string[]) =>
    machine.compose('shop', args, { DOCKER_HOST: on.host });
  const versionOf = (on: RunningEngine, name: string) =>
    on.docker('inspect', '--format', '{{.Config.Labels.version}}', name);
  const versions = async (on: RunningEngine) => {
    const ids = await on.docker('inspect', '--format', '{{.Image}}', 'shop-db-1', 'shop-web-1');
    return Promise.all(
      ids
        .trim()
        .split('\n')
        .map(async (id) => (await versionOf(on, id)).trim()),
    );
  };
  const restore = async (from: SourceRef, { host }: RunningEngine, choices?: RestoreChoices) => {
    const plan = await machine.site.plan(from, { host }, choices && { choices });
    const { changes = [] } = await machine.site.runPlan(from, { host }, plan);
    assert.deepEqual(
      changes.filter(({ result }) => result !== 'done' && result !== 'left'),
      [],
    );
    const again = await machine.site.plan(from, { host }, choices && { choices });
    assert.deepEqual(
      actions(again).filter((action) => !action.endsWith(' leave')),
      [],
    );
    return plan;
  };
  const imageNotes = async ({ host }: RunningEngine) => {
    const folder = join(machine.site.folder, 'vault', 'prod');
    const before = await readdir(folder);
    await machine.site.backUp({ host }, WITHOUT_IMAGES);
    const file = (await readdir(folder)).find(
      (one) => one.endsWith('.tar') && !before.includes(one),
    );
    const { manifest } = await readSwarmHead(createReadStream(join(folder, file ?? '')));
    return manifest.notes.filter((note) => note.includes('registry')).join('\n');
  };

  before(async () => {
    registry = await startRegistry();
    db = `${registry.address}/db`;
    const options = { hostname: 'node1', args: registry.trusted };
    [classic, containerd] = await Promise.all([
      startEngine(options),
      startEngine({ ...options, imageStore: 'containerd' }),
    ]);
    await classic.importBusybox('shell:1');
    machine = await ComposeMachine.make(classic);
    await release(classic, db, '16');
    await classic.docker('push', db);
    await release(classic, 'own:1', 'old');
    const service = (image: string) =>
      `{ image: '${image}', command: [sleep, '1000'], network_mode: none }`;
    await machine.up('shop', `services: { db: ${service(db)}, web: ${service('own:1')} }`);
    await release(classic, 'own:1', 'new');
    backup = await machine.site.backUp(machine.cluster());
    await release(classic, db, '18');
    await classic.docker('push', db);
  });

  after(async () => {
    await Promise.all([classic.stop(), containerd.stop(), registry.stop()]);
    await machine.site.remove();
  });

  it('comes back from the registry or the backup after its tag has moved, also into the other image store', async () => {
    const plan = await restore(backup, containerd);
    assert.match(changeOf(plan, DB).reason ?? '', /has moved in the registry/);
    assert.match(changeOf(plan, WEB).reason ?? '', /own:1 is loaded from the backup/);
    assert.deepEqual(await versions(containerd), ['16', 'old']);
    const containers = await containerd.docker('ps', '-aq');
    await compose(containerd, 'up', '-d');
    assert.equal(await containerd.docker('ps', '-aq'), containers);
  });

  it('is named in both stores if no registry has it', async () => {
    assert.match(await imageNotes(classic), /^1 image in no registry: own:1\. /);
    assert.match(await imageNotes(containerd), /^1 image in no registry.*: own:1\. /);
  });

  it('replaces an upgraded container, leaves the tag, and is backed up again under its name', async () => {
    await compose(containerd, 'up', '-d', '--pull', 'always', 'db');
    const differing = changeOf(await machine.site.plan(backup, { host: containerd.host }), DB);
    assert.deepEqual([differing.action, differing.differences?.[0]], ['conflict', 'Image']);
    const plan = await restore(backup, containerd, { conflict: 'replace' });
    assert.match(changeOf(plan, DB).reason ?? '', /next `docker compose up -d` upgrades/);
    assert.deepEqual(await versions(containerd), ['16', 'old']);
    assert.equal(await versionOf(containerd, db), '18\n');

    const parts = ['definitions', 'images'];
    const second = await machine.site.backUp({ host: containerd.host }, { parts });
    await compose(classic, 'down');
    await classic.docker('rmi', db);
    await classic.docker('image', 'prune', '--force');
    await restore(second, classic);
    assert.deepEqual(await versions(classic), ['16', 'old']);
    assert.equal(
      await classic.docker('inspect', '-f', '{{.Config.Image}}', 'shop-db-1'),
      `${db}\n`,
    );
    assert.equal(await versionOf(classic, 'own:1'), 'new\n');
  });

  it('blocks the restore if it is lost, until another image is accepted', async () => {
    const without = await machine.site.backUp(machine.cluster(), WITHOUT_IMAGES);
    await compose(classic, 'down');
    await classic.docker('image', 'prune', '--force');
    const blocked = changeOf(await machine.site.plan(without, machine.cluster()), WEB);
    assert.deepEqual([blocked.code, blocked.acceptable], ['imageMissing', true]);
    await restore(without, classic, { accept: ['imageMissing'] });
    assert.deepEqual(await versions(classic), ['16', 'new']);

    await compose(classic, 'down');
    await classic.docker('rmi', db);
    await restore(without, classic, { answers: { stripDigest: 'yes' } });
    assert.deepEqual(await versions(classic), ['18', 'new']);
  });
});
