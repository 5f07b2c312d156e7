import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChangeResult } from '../../../../src/core/model/model';
import { textAt } from '../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { ensureGpg } from '../../../programs/tools/gpg';
import { objectOf } from '../../../support/kubernetes/archives';
import { SECRET_VALUE, shopObjects } from '../../../support/kubernetes/shopObjects';
import { linesOf, printedBlock } from '../../../support/printedCommands';
import { followDisasterRecovery, runPrinted } from '../../cli/support/docsCommands';
import { type Answer, onTerminal } from '../../cli/support/onTerminal';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  PASSPHRASE,
  type SiteBackup,
} from '../support/kubernetesSite';
import { deleteAndWait, waitForObject } from '../support/restoring';

const WEB = '/apis/apps/v1/namespaces/chosen/deployments/web';
const MAPS = '/api/v1/namespaces/chosen/configmaps';

describe('Restoring Kubernetes objects on the command line @repeatable', () => {
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;

  before(async () => {
    cluster = await sharedKubernetes();
    site = await KubernetesSite.make(cluster, { ...onlyNamespaces('chosen'), ...ENCRYPTED });
    await cluster.create(...shopObjects('chosen'), objectOf('ConfigMap', 'chosen/other'));
    backup = await site.backUp();
    await deleteAndWait(cluster, `${MAPS}/other`);
  });
  after(() => site.remove());

  const run = (flags: string, source = backup.manifest.id) =>
    site.cli.run(['restore', source, '--to', 'prod', '--yes', ...flags.split(' ')]);
  const statusOf = async (path: string) => (await cluster.request('GET', path)).status;

  it('restores one Deployment and nothing else, and says why it is not ready', async () => {
    await deleteAndWait(cluster, WEB);
    const { code, out, err } = await run('--only namespace/chosen/deployments.apps/web --json');
    assert.equal(code, 0, err);
    const { changes } = JSON.parse(out) as { changes: ChangeResult[] };
    assert.deepEqual(
      changes.filter(({ result }) => result !== 'left'),
      [
        {
          id: 'namespace/chosen/deployments.apps/web',
          result: 'done',
          warning: 'Not ready (0 of 2 ready): its rollout is paused.',
        },
      ],
    );
    assert.deepEqual([await statusOf(WEB), await statusOf(`${MAPS}/other`)], [200, 404]);
  });

  it('replaces what differs in a release, and lists the differences', async () => {
    await cluster.request('PATCH', `${MAPS}/settings`, { data: { colour: 'green' } });
    const { code, out, err } = await run(
      '--only release/chosen/store --conflict replace --verbose',
    );
    assert.equal(code, 0, err);
    assert.match(out, /data.colour: "green" now, "blue" in the backup/);
    assert.match(out, /1 object needs\s+attention/);
    assert.equal(
      textAt(await waitForObject(cluster, `${MAPS}/settings`), 'data', 'colour'),
      'blue',
    );
    assert.equal(await statusOf(`${MAPS}/other`), 404);
  });

  it('restores with the commands of docs/disaster-recovery.md', async () => {
    const path = '/api/v1/namespaces/disaster/secrets/login';
    await cluster.create(objectOf('Namespace', 'disaster'), objectOf('Secret', 'disaster/login'));
    await followDisasterRecovery({
      folder: join(site.folder, 'page'),
      cluster: {
        system: 'kubernetes',
        kubeconfig: cluster.kubeconfig,
        ...onlyNamespaces('disaster'),
      },
      copies: join(site.folder, 'copies'),
      lose: () => deleteAndWait(cluster, path),
      assertRestored: async () => assert.equal(await statusOf(path), 200),
    });
  });

  it('restores a namespace under another name, except for a folder', async () => {
    const { code, out, err } = await run(
      '--only namespace/chosen --except namespace/chosen/configmaps --rename namespace/chosen=chosen-copy --verbose',
    );
    assert.equal(code, 0, err);
    assert.match(out, /done: namespace\/chosen-copy\/secrets\/login/);
    const copy = '/api/v1/namespaces/chosen-copy';
    assert.equal(await statusOf(`${copy}/secrets/login`), 200);
    assert.equal(await statusOf(`${copy}/configmaps/settings`), 404);
    assert.ok(!out.includes(SECRET_VALUE) && !out.includes(btoa(SECRET_VALUE)));
  });

  it('writes nothing if a selector is mistyped', async () => {
    const { err } = await run('--only namespace/chosen --only release/chosen/stor');
    assert.match(err, /does not contain "release\/chosen\/stor"/);
    assert.equal(await statusOf(`${MAPS}/other`), 404);
  });

  it('writes nothing from a backup with one flipped byte', async () => {
    const bytes = await readFile(backup.path);
    const at = bytes.length - 30;
    bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
    const file = join(site.folder, 'flipped.k8s.tar.gz.gpg');
    await writeFile(file, bytes);
    const { code, err } = await run('--only namespace/chosen --passphrase-env PASS', file);
    assert.notEqual(code, 0);
    assert.match(err, /damaged/);
    assert.equal(await statusOf(`${MAPS}/other`), 404);
  });

  it('restores a namespace, an object and a release with the commands of the manual', async () => {
    const [namespace = '', deployment = '', release = ''] = linesOf(
      printedBlock('docs/kubernetes-restore.md', 'Restore a namespace or an object', {
        'release/shop/web': 'release/shop/store',
        shop: 'chosen',
      }),
    );
    const [, , replacing = ''] = linesOf(
      printedBlock('docs/restore.md', 'Restore one object', {
        k8s: 'prod',
        'namespace/shop': 'namespace/chosen',
      }),
    );
    const type = async (line: string, ...answers: Answer[]) => {
      const { code, text } = await onTerminal(site.cli, line, [
        ...answers,
        [/to confirm: /, 'prod'],
      ]);
      assert.equal(code, 0, text);
      return textAt(await waitForObject(cluster, `${MAPS}/settings`), 'data', 'colour');
    };
    await cluster.request('PATCH', `${MAPS}/settings`, { data: { colour: 'green' } });
    assert.equal(await type(namespace, [/Replace what differs/, 'no']), 'green');
    assert.equal(await statusOf(`${MAPS}/other`), 200);
    await deleteAndWait(cluster, WEB);
    assert.equal(await type(deployment), 'green');
    assert.equal(await statusOf(WEB), 200);
    assert.equal(await type(release), 'blue');
    await cluster.request('PATCH', `${MAPS}/settings`, { data: { colour: 'green' } });
    assert.equal(await type(replacing), 'blue');
  });

  it('restores a copy with the command of the manual', async () => {
    const values = { shop: 'chosen', '=copy': '=chosen-copy' };
    await runPrinted(site.cli, [
      printedBlock('docs/kubernetes-restore.md', 'Restore a copy', values),
    ]);
    assert.equal(await statusOf('/api/v1/namespaces/chosen-copy/configmaps/settings'), 200);
  });

  it('is unpacked with the command of the manual', async () => {
    await ensureGpg();
    const unpack = printedBlock(
      'docs/reference/kubernetes-format.md',
      'The format of a Kubernetes backup',
      {
        'FILE.k8s.tar.gz.gpg': backup.path,
        'gpg --decrypt':
          'gpg --homedir . --batch --no-autostart --pinentry-mode loopback --passphrase "$WORDS" --decrypt',
      },
    );
    await runPrinted(site.cli, [`WORDS='${PASSPHRASE}'`, unpack]);
    const saved = await readFile(
      join(site.cli.folder, 'namespace/chosen/configmaps/settings.json'),
      'utf8',
    );
    assert.match(saved, /"blue"/);
  });
});
