import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { textAt } from '../../../../../src/systems/shared/jsonValues';
import { startRelay } from '../../../../programs/relay';
import { waitFor } from '../../../../programs/wait';
import { type RunningKubernetes, sharedKubernetes } from '../../../../programs/kubernetes/cluster';
import { objectOf } from '../../../../support/kubernetes/archives';
import { changeOf, planRestore, restore } from '../../support/restoring';
import { foreignBackup, lineOf, namespaceOf, useSites } from './planSite';

const GROUP = 'admissionregistration.k8s.io/v1';
const base64 = (text: string | Buffer) => Buffer.from(text).toString('base64');

describe('Webhooks in a Kubernetes restore @repeatable', () => {
  let cluster: RunningKubernetes;
  const siteOf = useSites();
  before(async () => {
    cluster = await sharedKubernetes();
  });

  const cleanUps: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0)) await cleanUp();
  });

  /** It covers only the namespace of its name. By default, its server is there too. */
  function webhookOf(
    type: string,
    name: string,
    fields: object = {},
    operations = ['CREATE', 'UPDATE'],
  ) {
    cleanUps.push(() =>
      cluster.request(
        'DELETE',
        `/apis/${GROUP}/${type.toLowerCase()}webhookconfigurations/${name}`,
      ),
    );
    const webhook = {
      name: `${name}.example.com`,
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      timeoutSeconds: 30,
      clientConfig: { service: { namespace: name, name: 'hook' } },
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
      rules: [
        { operations, apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps', 'secrets'] },
      ],
      ...fields,
    };
    return objectOf(`${GROUP}/${type}WebhookConfiguration`, name, { webhooks: [webhook] });
  }

  const contentOf = (name: string) => [
    namespaceOf(name),
    objectOf('ConfigMap', `${name}/hook`, { data: { size: 'large' } }),
    objectOf('Service', `${name}/hook`, { spec: { ports: [{ port: 443 }] } }),
  ];

  /** The server learns of a configuration a moment after it has stored it. */
  const untilResponse = (namespace: string, pattern: RegExp) =>
    waitFor(
      'the webhook to take effect',
      async () => {
        const path = `/api/v1/namespaces/${namespace}/configmaps?dryRun=All`;
        const { text } = await cluster.request('POST', path, { metadata: { name: 'probe' } });
        return pattern.test(text) || undefined;
      },
      { timeoutMs: 300_000 },
    );

  it('restores a namespace with its own webhook, whose pod is not running', async () => {
    const site = await siteOf(cluster, 'hook-own');
    const backup = await foreignBackup(site, [
      webhookOf('Validating', 'hook-own'),
      ...contentOf('hook-own'),
    ]);

    await restore(site, backup);

    await untilResponse('hook-own', /failed calling webhook/);
    const { metadata } = await cluster.get('/api/v1/namespaces/hook-own/configmaps/hook');
    assert.equal(metadata['annotations'], undefined);
  });

  it('blocks only what a dead webhook guards, with and without a dry run, and prints a way out that works', async () => {
    const site = await siteOf(cluster, 'hook-dead');
    await cluster.create(
      webhookOf('Validating', 'hook-dead'),
      webhookOf('Validating', 'hook-unrelated'),
    );
    const backup = await foreignBackup(site, contentOf('hook-dead'));

    const line = lineOf(await planRestore(site, backup), 'webhook');

    assert.match(line, /^warning: The webhook hook-dead\.example\.com does not respond/);
    await cluster.create(namespaceOf('hook-dead'));
    await untilResponse('hook-dead', /failed calling webhook/);
    assert.equal(lineOf(await planRestore(site, backup), 'webhook'), line);
    await assert.rejects(
      restore(site, backup),
      /not started: namespace.hook-dead.configmaps.hook\./,
    );
    await cluster.get('/api/v1/namespaces/hook-dead/services/hook');
    await cluster.kubectl(
      line
        .replace(/.*: kubectl /, '')
        .replaceAll("'", '')
        .split(' '),
    );
    await untilResponse('hook-dead', /"ConfigMap"/);
    await restore(site, backup);
    await cluster.get('/api/v1/namespaces/hook-dead/configmaps/hook');
  });

  it('blocks what a webhook without endpoints guards only against updates', async () => {
    const site = await siteOf(cluster, 'hook-update');
    const content = contentOf('hook-update');
    await cluster.create(
      ...content.filter(({ kind }) => kind !== 'ConfigMap'),
      webhookOf('Validating', 'hook-update', {}, ['UPDATE']),
    );

    const plan = await planRestore(site, await foreignBackup(site, content));

    assert.equal(changeOf(plan, 'configmaps/hook').code, 'webhook');
  });

  it('says what a mutating webhook changes, and does not repeat a secret from its refusal', async () => {
    const [cert, key] = await Promise.all([readFile(cluster.certFile), readFile(cluster.keyFile)]);
    const server = createServer({ cert, key }, (request, reply) => {
      void json(request).then((review) => {
        const secret = textAt(review, 'request', 'object', 'data', 'password');
        const patch = base64('[{"op":"add","path":"/data","value":{"size":"small"}}]');
        const result =
          secret === undefined
            ? { allowed: true, patchType: 'JSONPatch', patch }
            : { allowed: false, status: { message: `${secret} (${atob(secret)}) is weak` } };
        const response = { uid: textAt(review, 'request', 'uid'), ...result };
        reply.setHeader('content-type', 'application/json');
        reply.end(JSON.stringify({ ...(review as object), response }));
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const relay = await startRelay(
      cluster.folder,
      { network: cluster.node.pid, port: 9443 },
      { port },
    );
    cleanUps.push(relay.stop, () => server.close().closeAllConnections());
    const clientConfig = {
      url: 'https://127.0.0.1:9443',
      caBundle: base64(await readFile(cluster.caFile)),
    };
    await cluster.create(
      namespaceOf('hook-live'),
      webhookOf('Mutating', 'hook-live', { clientConfig }),
    );
    await untilResponse('hook-live', /small/);
    const site = await siteOf(cluster, 'hook-live');
    const backup = await foreignBackup(site, [
      ...contentOf('hook-live'),
      objectOf('Secret', 'hook-live/login', { data: { password: base64('open sesame') } }),
    ]);

    const { plan } = await restore(site, backup, { except: ['namespace/hook-live/secrets/login'] });
    const next = await planRestore(site, backup);

    assert.equal(
      changeOf(plan, 'configmaps/hook').reason,
      'The server or a webhook changes data.size.',
    );
    assert.equal(changeOf(next, 'configmaps/hook').action, 'leave');
    assert.match(changeOf(next, '/login').reason ?? '', /request: ••• \(•••\) is weak/);
  });
});
