import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { loadEncryptor } from '../../../../src/runtime/cluster/createClusterDependencies';
import type { RestoreChoices } from '../../../../src/core/model/model';
import { revertOf } from '../../../../src/core/operations/restore/revert';
import { kubernetesCapabilities } from '../../../../src/systems/kubernetes/capabilities';
import { textAt } from '../../../../src/systems/shared/jsonValues';
import {
  type RunningKubernetes,
  sharedKubernetes,
  startKubernetes,
} from '../../../programs/kubernetes/cluster';
import { objectOf } from '../../../support/kubernetes/archives';
import { shopObjects } from '../../../support/kubernetes/shopObjects';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import { carryOut, only, planRestore, restore, waitForObject } from '../support/restoring';
import { planUndo, undo } from '../support/undoing';

const SETTINGS = { ...only('namespace/safety/configmaps/settings'), conflict: 'replace' } as const;

describe('The safety backup of a Kubernetes restore @repeatable', () => {
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;

  before(async () => {
    cluster = await sharedKubernetes();
    site = await KubernetesSite.make(cluster, onlyNamespaces('safety'));
    await cluster.create(...shopObjects('safety'), ...shopObjects('safety-copy'));
    await site.configure(ENCRYPTED);
    backup = await site.backUp();
  });
  beforeEach(() => site.configure({}));
  after(() => site.remove());

  async function replaceAndRevert(namespace: string, choices: RestoreChoices) {
    const path = `/api/v1/namespaces/${namespace}/configmaps/settings`;
    const colour = async () => textAt(await waitForObject(cluster, path), 'data', 'colour');
    await cluster.request('PATCH', path, { data: { colour: 'green' } });
    const plan = await planRestore(site, backup, choices, true);
    const revert = revertOf(plan, await carryOut(site, backup, plan), kubernetesCapabilities);
    assert.equal(await colour(), 'blue');
    assert.ok(typeof revert === 'object' && revert.by === 'restore');
    const ref = { ...backup.ref, id: revert.safetyBackup };
    await restore(site, { ...backup, ref }, revert.choices);
    assert.equal(await colour(), 'green');
  }

  it('reverts a restore into a renamed namespace that the configuration excludes', async () => {
    await site.configure({ resources: { exclude: ['configmaps'] } });
    await replaceAndRevert('safety-copy', {
      ...SETTINGS,
      rename: { 'cluster/namespaces/safety': 'safety-copy' },
    });
  });

  it('works for a user who may only use the ConfigMaps of one namespace', async () => {
    const apiGroup = 'rbac.authorization.k8s.io';
    await cluster.create(
      objectOf(`${apiGroup}/v1/Role`, 'safety/maps', {
        rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['*'] }],
      }),
      objectOf(`${apiGroup}/v1/RoleBinding`, 'safety/maps', {
        roleRef: { apiGroup, kind: 'Role', name: 'maps' },
        subjects: [{ apiGroup, kind: 'User', name: 'safety-user' }],
      }),
    );
    await site.configure({ kubeconfig: await cluster.kubeconfigFor('safety-user') });
    await replaceAndRevert('safety', SETTINGS);
  });

  it('lets an undo delete a namespace that was created under another name', async () => {
    await site.configure({ ...onlyNamespaces('safety', 'safety-gone'), ...ENCRYPTED });
    const plan = await planRestore(
      site,
      backup,
      { rename: { 'namespace/safety': 'safety-gone' } },
      true,
    );
    const revert = revertOf(plan, await carryOut(site, backup, plan), kubernetesCapabilities);
    assert.ok(typeof revert === 'object' && revert.by === 'undo');
    const choices = { only: revert.paths, accept: ['kubernetes.deleteContents'] };
    const { error } = await undo(site, await planUndo(site, [revert.safetyBackup], choices));
    assert.equal(error, undefined);
    const statusIn = async (namespace: string) =>
      (await cluster.request('GET', `/api/v1/namespaces/${namespace}/secrets/login`)).status;
    assert.deepEqual([await statusIn('safety'), await statusIn('safety-gone')], [200, 404]);
  });

  it('blocks the plan if it could not contain a replaced Secret', async () => {
    await cluster.request('PATCH', '/api/v1/namespaces/safety/secrets/login', {
      data: { password: btoa('newer') },
    });
    const choices = { ...only('namespace/safety/secrets'), conflict: 'replace' } as const;
    // The safety backup of an encrypted backup is encrypted too.
    assert.ok((await planRestore(site, backup, choices, true)).possible);
    const plain = { ref: { kind: 'file', path: join(site.folder, 'plain.k8s.tar.gz') } } as const;
    const encryptor = await loadEncryptor();
    await writeFile(
      plain.ref.path,
      await encryptor.decrypt(createReadStream(backup.path), site.decryption),
    );
    const { possible, items } = await planRestore(site, plain, choices, true);
    assert.deepEqual(
      [possible, items.find(({ severity }) => severity === 'blocker')?.code],
      [false, 'kubernetes.safetyUnencrypted'],
    );
    assert.ok((await planRestore(site, plain, choices, false)).possible);
  });

  it('works in an empty cluster, but only with a plan for that cluster', async () => {
    const choices = {
      ...only('release/safety/store'),
      rename: { 'namespace/safety': 'safety-new' },
    };
    const planForOld = await planRestore(site, backup, choices, true);
    const empty = await startKubernetes({ parts: 'api' });
    try {
      await site.configure({ kubeconfig: empty.kubeconfig });
      await assert.rejects(carryOut(site, backup, planForOld), /connects to another cluster/);
      const plan = await planRestore(site, backup, choices, true);
      const { safetyBackup, changes = [] } = await carryOut(site, backup, plan);
      assert.ok(safetyBackup);
      assert.deepEqual(
        changes.flatMap(({ warning }) => warning ?? []),
        ['Not ready (0 of 2 ready): its rollout is paused.'],
      );
    } finally {
      await empty.stop();
    }
  });
});
