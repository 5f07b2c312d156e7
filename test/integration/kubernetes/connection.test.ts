import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { inspect } from 'node:util';
import { stringify } from 'yaml';
import type { KubernetesClient } from '../../../src/systems/kubernetes/connection/client';
import { findContexts } from '../../../src/systems/kubernetes/connection/find';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { ensureKubectl } from '../../programs/kubernetes/programs';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { expectError } from '../../support/expectError';
import {
  ACCOUNT,
  cases,
  configOf,
  type Lab,
  pluginUser,
  type Setup,
  V1,
} from './support/connectionCases';
import { startIntermediaries } from './support/intermediaries';
import { REVIEW, userIn, withClient } from './support/whoAmI';

const PLUGIN = `#!/bin/sh
printf '[%s, "%s", "%s"]' "$KUBERNETES_EXEC_INFO" "$1" "$2" > "$HOME/call"
printf %s "$OUTPUT"`;
const WHO_AM_I = ['auth', 'whoami', '-o', 'json'];

const read = (...path: string[]) => readFile(join(...path), 'utf8');
const whoAmI = async (client: KubernetesClient) => userIn((await client.send(REVIEW)).text);
const script = (text: string, ...args: string[]) => ({
  user: pluginUser({}, { command: 'sh', args: ['-c', text, ...args] }),
});

describe('The connection to Kubernetes @repeatable', function () {
  this.timeout(600_000);
  let cluster: RunningKubernetes;
  let between: Awaited<ReturnType<typeof startIntermediaries>>;
  let lab: Lab;

  before(async () => {
    cluster = await sharedKubernetes();
    await cluster.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'connection' } });
    const token = (
      await cluster.kubectl(['create', 'token', 'default', '-n', 'connection'])
    ).trim();
    const access = {
      server: cluster.address,
      ca: await read(cluster.caFile),
      cert: await read(cluster.certFile),
      key: await read(cluster.keyFile),
    };
    between = await startIntermediaries(access);
    lab = { ...access, token, hosts: between.hosts, folder: '' };
  });
  after(() => between.stop());
  beforeEach(async () => {
    lab.folder = await mkdtemp(join(cluster.folder, 'connection-'));
  });

  /** Writes the files, and returns the environment. */
  async function prepare(setup: Setup): Promise<NodeJS.ProcessEnv> {
    const { folder, ca, cert, key, token } = lab;
    const files = {
      'ca.crt': ca,
      'admin.crt': cert,
      'admin.key': key,
      token: `${token}\n`,
      'bin/plugin': PLUGIN,
      config: stringify(configOf(lab, setup)),
      ...setup.files,
    };
    for (const [name, content] of Object.entries(files)) {
      await mkdir(dirname(join(folder, name)), { recursive: true });
      await writeFile(join(folder, name), content, { mode: 0o700 });
    }
    return {
      PATH: process.env['PATH'],
      HOME: folder,
      KUBECONFIG: join(folder, 'config'),
      ...setup.env,
    };
  }

  async function takePluginCall(): Promise<unknown> {
    const call = await read(lab.folder, 'call').catch(() => 'null');
    await rm(join(lab.folder, 'call'), { force: true });
    return JSON.parse(call);
  }

  describe('is the same as that of kubectl, with', () => {
    for (const [title, expected, setupFor] of cases) {
      it(title, async () => {
        const { entry = {}, ...setup } = setupFor(lab);
        const env = await prepare(setup);
        const flags = Object.entries<string>(entry).map(([name, value]) => `--${name}=${value}`);
        const theirs = cluster.kubectl([...WHO_AM_I, ...flags], { env });
        if (expected.includes('.')) {
          await assert.rejects(theirs);
          const error = await expectError(withClient(entry, env, whoAmI), expected);
          assert.ok(!inspect(error).includes(lab.token.slice(0, 20)));
          assert.doesNotMatch(error.message + error.next, /caFile|tlsServerName|clientCert|null/);
          return;
        }
        const user = userIn(await theirs);
        const call = await takePluginCall();
        assert.equal(user.username, expected);
        assert.deepEqual(await withClient(entry, env, whoAmI), user);
        assert.deepEqual(await takePluginCall(), call);
      });
    }

    it('the service account of a pod', async () => {
      const { hostname, port } = new URL(lab.server);
      const env = await prepare({
        files: { namespace: 'connection' },
        env: { KUBECONFIG: '', KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port },
      });
      const mount =
        'mount -t tmpfs tmpfs /var/run; mkdir -p "$0"; ln -s "$HOME" "$0/serviceaccount"; exec "$@"';
      const inPod = (...command: string[]) =>
        run(
          'unshare',
          ['--mount', 'sh', '-ec', mount, '/var/run/secrets/kubernetes.io', ...command],
          { env },
        );
      const user = userIn(await inPod(await ensureKubectl(), ...WHO_AM_I));
      assert.equal(user.username, ACCOUNT);
      const ours = await inPod(process.execPath, join(__dirname, 'support/whoAmI.js'));
      assert.deepEqual(JSON.parse(ours), { user, namespace: 'connection' });
    });
  });

  it('runs a plugin once for parallel requests, and again after an expiry or a refusal', async () => {
    const output = (status: object) => JSON.stringify({ apiVersion: V1, status });
    const env = await prepare({
      ...script('cd; echo >> runs; cat $(wc -l < runs)'),
      files: {
        1: output({
          clientCertificateData: lab.cert,
          clientKeyData: lab.key,
          expirationTimestamp: '2020-01-01T00:00:00Z',
        }),
        2: output({ token: 'revoked' }),
        3: output({ token: lab.token }),
      },
    });
    await withClient({}, env, async (client) => {
      assert.equal((await whoAmI(client)).username, 'admin');
      for (const user of await Promise.all(Array.from({ length: 16 }, () => whoAmI(client))))
        assert.equal(user.username, ACCOUNT);
    });
    assert.equal(await read(lab.folder, 'runs'), '\n\n\n');
  });

  it('reads a token file again after a refusal', async () => {
    const env = await prepare({ user: { tokenFile: 'token' }, files: { token: 'old' } });
    await withClient({}, env, async (client) => {
      await expectError(whoAmI(client), 'kubeconfig.denied');
      await writeFile(join(lab.folder, 'token'), lab.token);
      assert.equal((await whoAmI(client)).username, ACCOUNT);
    });
  });

  it("shows a plugin's message without secrets, and gives it no passphrase", async () => {
    const env = await prepare({
      ...script(
        'cd; env > env; echo output; echo Log in. $0 $(cat token) >&2; exit 3',
        '--client-secret=hunter2',
      ),
      env: {
        CLUSTER_BACKUP_SECRET_A: 'other passphrase',
        MINE: 'the passphrase',
        MINE_FORMER: 'old passphrase',
      },
    });
    const error = await expectError(withClient({}, env, whoAmI), 'kubeconfig.pluginFailed');
    assert.match(error.message, /exit code 3: Log in\. --client-secret=\*+ \*+\.$/);
    assert.doesNotMatch(await read(lab.folder, 'env'), /passphrase/);
  });

  it('shows the hint for a missing plugin', async () => {
    const env = await prepare({
      user: pluginUser({}, { command: './no', installHint: 'Ask\nAnn.' }),
    });
    const error = await expectError(withClient({}, env, whoAmI), 'kubeconfig.pluginFailed');
    assert.match(error.next, / Ask Ann\.$/);
  });

  it('stops a plugin after a cancellation @once', async () => {
    const env = await prepare(script('cd; echo $$ > new; mv new pid; exec sleep 3600'));
    const patiently = { timeoutMs: 60_000, everyMs: 10 };
    const pid = await withClient({}, env, async (client) => {
      const abort = new AbortController();
      const sent = client.send({ ...REVIEW, signal: abort.signal });
      const text = await waitFor(
        'the plugin',
        () => read(lab.folder, 'pid').catch(() => undefined),
        patiently,
      );
      abort.abort();
      await expectError(sent, 'core.cancelled');
      return text.trim();
    });
    await waitFor('its end', () => !existsSync(`/proc/${pid}`) || undefined, patiently);
  });

  it('finds contexts without running their plugins, and names a file that is enough by itself', async () => {
    const kubeconfig = join(lab.folder, 'config');
    const second = join(lab.folder, 'second');
    const contexts = [{ name: 'split', context: { cluster: 'one' } }, { name: 'no server' }];
    const env = await prepare({
      user: pluginUser({}),
      files: { second: stringify({ contexts }), '.kube/config': stringify(configOf(lab)) },
    });
    const found = async (KUBECONFIG: string) =>
      (await findContexts({ ...env, KUBECONFIG })).map(({ fields }) => fields);
    assert.deepEqual(await found(second + delimiter + kubeconfig), [
      { kubeconfig, context: 'one' },
      { context: 'split' },
    ]);
    assert.deepEqual(await found(''), [{ context: 'one' }]);
    assert.equal(await takePluginCall(), null);
  });
});
