import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { THIS_MACHINE } from '../../../../src/runtime/cluster/clusterEntry';
import type { Services } from '../../../../src/vscode/services';
import {
  activatedServices,
  configure,
  unconfigure,
  workspaceFolder,
} from '../../../support/editor/hostServices';

describe('The configuration in the editor @repeatable', () => {
  let services: Services;
  const clusters = (...names: string[]) => ({
    clusters: Object.fromEntries(
      names.map((name) => [
        name,
        { system: 'consul', address: 'unix:///nobody/consul.sock', backupFolder: './vault' },
      ]),
    ),
  });
  const names = () => services.store.entries.map(({ config }) => config.name);

  before(async () => {
    services = await activatedServices();
  });
  afterEach(() => unconfigure(services));

  it('matches the last write, even if the file was being read at that moment', async () => {
    await configure(services, clusters('old'));
    let written: Promise<string[]> | undefined;
    // The store fires a change event after reading the configuration and before reading the backup folders.
    const listener = services.store.onDidChange(() => {
      if (written !== undefined) return;
      const file = join(workspaceFolder(), 'cluster-backup.jsonc');
      writeFileSync(file, JSON.stringify(clusters('old', 'new')));
      written = services.store.reload().then(names);
    });
    try {
      await services.store.reload();
      assert.deepEqual(await written, ['old', 'new']);
    } finally {
      listener.dispose();
    }
  });

  it('keeps the last valid version of a cluster with a mistake, and applies the other changes', async () => {
    await configure(services, clusters('first', 'second', 'removed'));
    const { clusters: valid } = clusters('first', 'second', 'added');
    await configure(services, { clusters: { ...valid, first: { system: 'konsul' } } });
    assert.deepEqual(names(), ['first', 'second', 'added']);
    assert.equal(services.store.mirrorOf(THIS_MACHINE)?.usesLastValid, true);

    writeFileSync(join(workspaceFolder(), 'cluster-backup.jsonc'), '{ "clusters": {');
    await services.store.reload();
    assert.deepEqual(names(), ['first', 'second', 'added']);

    await configure(services, clusters('second'));
    assert.deepEqual(names(), ['second']);
    assert.equal(services.store.mirrorOf(THIS_MACHINE)?.usesLastValid, false);
  });
});
