import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningKubernetes, startKubernetes } from '../programs/kubernetes/cluster';
import { type Workbench, openWorkbench } from '../support/editor/workbench';
import { kubernetesArchive, objectOf } from '../support/kubernetes/archives';
import { SECRET_VALUE, shopObjects } from '../support/kubernetes/shopObjects';

const VIEW = 'Clusters';

describe('A person with Kubernetes @repeatable', function () {
  this.timeout(240_000);
  let cluster: RunningKubernetes;
  let workbench: Workbench;

  before(async () => {
    cluster = await startKubernetes({ parts: 'api' });
    await cluster.create(...shopObjects('shop'));
    workbench = await openWorkbench({ env: { KUBECONFIG: cluster.kubeconfig } });
    const file = await kubernetesArchive(shopObjects('shop'));
    await writeFile(join(workbench.workspace, 'cut.k8s.tar.gz'), file.subarray(0, -60));
    await workbench.openView('Cluster Backup');
  });

  after(async () => {
    await workbench.close();
    await cluster.stop();
  });

  const page = () => workbench.customEditorFrame();
  const editorWith = (text: RegExp) =>
    workbench.page.locator('.view-lines:visible').filter({ hasText: text }).first();

  it('adds the context of the kubeconfig', async () => {
    await workbench.runCommand('Cluster Backup: Add Cluster…');
    await workbench.pick('Kubernetes context test');
    await workbench.addOnly('prod');
    const told = await workbench.notification('Added prod');
    assert.doesNotMatch(await told.innerText(), /leader/);
    await workbench.hideNotifications();
  });

  it('finds a Helm release in the tree', async () => {
    await workbench.expand(VIEW, /^Namespaces/);
    await workbench.expand(VIEW, /^shop/);
    await workbench.expand(VIEW, /^storeHelm · 1 of 3 not ready/);
    await workbench.row(VIEW, /^webDeployment, 0 of 2 ready/);
  });

  it('opens a Secret as masked YAML', async () => {
    await (await workbench.row(VIEW, /^loginSecret/)).click();
    const text = await editorWith(/kind:\sSecret/).innerText();
    assert.match(text, /password:/);
    assert.ok(!text.includes(SECRET_VALUE) && !text.includes(btoa(SECRET_VALUE)));
    await workbench.hideNotifications();
  });

  it('backs up the namespace', async () => {
    await workbench.contextMenu(
      VIEW,
      /^shop/,
      'Back Up This Object…',
      workbench.quickPickItem('Back Up Now'),
    );
    await workbench.pick('Back Up Now');
    await workbench.row('Activity', /^Back up prod.*done/);
    await workbench.hideNotifications();
  });

  it('compares a changed object', async () => {
    const data = { colour: 'green' };
    await cluster.request('PATCH', '/api/v1/namespaces/shop/configmaps/settings', { data });
    await workbench.contextMenu(
      VIEW,
      /^settings/,
      'Compare with Backup…',
      editorWith(/colour:\sgreen/),
    );
    await editorWith(/colour:\sblue/).waitFor();
  });

  it('follows the history of that object', async () => {
    const heading = page().getByRole('heading', { name: /configmaps\/settings/ });
    await workbench.contextMenu(VIEW, /^settings/, 'Show History of an Object…', heading);
    await heading.waitFor();
  });

  it('opens the page of the backup', async () => {
    await workbench.expand(VIEW, /^Backups1/);
    await (await workbench.row(VIEW, /single objects/)).click();
    await page().getByText('All objects are from one moment').waitFor();
    await page()
      .getByRole('table', { name: 'Helm releases' })
      .getByText('Deployment: web')
      .waitFor();
    await page().getByText('Secrets are left out').first().waitFor();
  });

  it('browses the namespace', async () => {
    await page().getByRole('table', { name: 'Namespaces' }).getByText('shop').click();
    await page().locator('.contents').getByText('configmaps').first().waitFor();
  });

  it('plans the restore of the release, and compares what differs', async () => {
    await page().getByRole('button', { name: 'Restore Only store…' }).click();
    await page().getByRole('heading', { name: '1 object has a conflict' }).waitFor();
    await page()
      .getByRole('row', { name: /settings.*Conflict/s })
      .getByText('settings')
      .last()
      .click();
    await editorWith(/colour:\sgreen/).waitFor();
    await workbench.runCommand('View: Close All Editors');
  });

  it('plans it from the tree, under another namespace name', async () => {
    const backup = workbench.quickPickItem(/single objects/);
    await workbench.contextMenu(VIEW, /^storeHelm/, 'Restore This Object…', backup);
    await backup.click();
    await page().getByRole('button', { name: 'Rename shop…' }).click();
    await page().getByLabel('New name:').fill('copy');
    await page()
      .getByRole('row', { name: /web as copy\/web.*Create/s })
      .waitFor();
  });

  it('selects a patch, and sees what it changes', async () => {
    const file = join(workbench.workspace, 'copy.yaml');
    await writeFile(file, 'replicas: [{ name: web, count: 1 }]');
    await page().getByRole('button', { name: 'Select Patch File…' }).click();
    await workbench.chooseFile(file);
    await page().getByText('Patched spec.replicas: from 2 to 1').waitFor();
    await writeFile(file, 'replicas: [{ name: web, count: 3 }]');
    await page().getByRole('button', { name: 'Read File Again' }).click();
    await page().getByText('Patched spec.replicas: from 2 to 3').waitFor();
    await workbench.screenshotsInThemes('kubernetes-patches');
  });

  it('restores it, and sees what is not ready', async () => {
    await page().getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore prod');
    await page().getByRole('heading', { name: 'Not restored completely' }).waitFor();
    await page().getByText('Secrets are left out').first().waitFor();
    await page().getByText('its rollout is paused').waitFor();
    const copy = await cluster.request('GET', '/api/v1/namespaces/copy/configmaps/settings');
    assert.equal(copy.status, 200);
    assert.match(await cluster.kubectl(['get', '-n', 'copy', 'deploy/web']), /0\/3/);
    await workbench.hideNotifications();
  });

  it('undoes the change since the backup', async () => {
    await workbench.runCommand('Cluster Backup: Undo Changes Since a Backup (Revert)…');
    await workbench.quickPickItem(/^(?!.*Safety).*single objects/s).click();
    await workbench.pick('prod now');
    await page()
      .getByRole('row', { name: /settings.*Revert/s })
      .waitFor();
    await workbench.screenshotsInThemes('kubernetes-undo-plan');
    await page().getByRole('button', { name: 'Undo…' }).click();
    await workbench.answerDialog('Undo in prod');
    await page().getByRole('heading', { name: 'Undid 1 change in "prod".' }).waitFor();
    assert.match(await cluster.kubectl(['get', '-n', 'shop', 'cm/settings', '-o', 'yaml']), /blue/);
    await workbench.hideNotifications();
  });

  it('opens a snapshot of etcd', async () => {
    await cluster.etcdctl(['snapshot', 'save', join(workbench.workspace, 'etcd-snapshot.db')]);
    await cluster.request('DELETE', '/api/v1/namespaces/copy/configmaps/settings');
    await workbench.openFile('etcd-snapshot.db');
    await page().getByRole('button', { name: 'Restore Only copy…' }).waitFor();
    await page().getByPlaceholder('Search names and values').fill('copy/configmaps/settings');
    await page()
      .locator('.contents')
      .getByRole('row', { name: /settings/ })
      .first()
      .waitFor();
  });

  it('plans the restore of an object from that snapshot', async () => {
    await page()
      .locator('.contents')
      .getByText(/settings/)
      .last()
      .click();
    await editorWith(/colour:\sblue/).waitFor();
    await workbench.page.getByRole('button', { name: 'Restore This…' }).click();
    await page()
      .getByRole('row', { name: /settings.*Create/s })
      .waitFor();
  });

  it("is asked before a copy takes another cluster's disk", async () => {
    const sizes = { accessModes: ['ReadWriteOnce'] };
    const [namespace, , web] = shopObjects('other');
    assert.ok(namespace && web);
    const file = await kubernetesArchive([
      namespace,
      { ...web, spec: { ...(web['spec'] as object), paused: false } },
      objectOf('PersistentVolume', 'disk', {
        spec: {
          ...sizes,
          capacity: { storage: '1Mi' },
          nfs: { server: 'filer.invalid', path: '/' },
          claimRef: { namespace: 'other', name: 'data' },
        },
      }),
      objectOf('PersistentVolumeClaim', 'other/data', {
        spec: { ...sizes, resources: { requests: { storage: '1Mi' } }, volumeName: 'disk' },
      }),
    ]);
    await writeFile(join(workbench.workspace, 'other.k8s.tar.gz'), file);
    await workbench.runCommand('View: Close All Editors');
    await workbench.openFile('other.k8s.tar.gz');
    await page().getByRole('button', { name: 'Restore Only other…' }).click();
    await page()
      .getByRole('heading', {
        level: 3,
        name: '1 object would take over resources of the original',
      })
      .waitFor();
  });

  it('leaves the disk out, and is told first that a workload does not run', async () => {
    await page()
      .getByLabel(/take over the original/)
      .selectOption('skip');
    await page().getByRole('heading', { level: 3, name: '1 claim will be empty' }).waitFor();
    await page().getByRole('button', { name: 'Restore…' }).click();
    await workbench.answerDialog('Restore prod');
    await page()
      .getByRole('heading', { name: /^1 object is not working/ })
      .waitFor();
    await page()
      .getByRole('row', { name: /web.*Not working.*the cluster has no node/s })
      .waitFor();
    await workbench.hideNotifications();
  });

  it('opens a damaged file, and sees what is left of it', async () => {
    await workbench.openFile('cut.k8s.tar.gz');
    await page().getByRole('heading', { name: 'Damaged' }).waitFor();
    await page()
      .getByText(/objects, not verified/)
      .waitFor();
  });
});
