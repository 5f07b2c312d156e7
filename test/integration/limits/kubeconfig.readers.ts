import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { constants, createGzip } from 'node:zlib';
import { stringify } from 'yaml';
import { openClient } from '../../../src/systems/kubernetes/connection/client';
import { loadKubeconfig } from '../../../src/systems/kubernetes/connection/kubeconfig';
import { MAX_PLUGIN_BYTES, runPlugin } from '../../../src/systems/kubernetes/connection/plugin';
import { MAX_TEXT_BYTES } from '../../../src/systems/kubernetes/connection/response';
import { faultyFile, refused } from './files.readers';
import { json, mockServer, objects, send, signal, timeoutsOf, tooMuch } from './mockServers';
import { faulty, type Reader } from './reader';

export const readers: Reader[] = [
  {
    name: 'a kubeconfig',
    usual: '100 contexts',
    timeFactor: 50,
    expected: {
      ...refused('kubeconfig.badFile'),
      truncated: /^kubeconfig.invalid/,
      duplicated: /^kubeconfig.invalid/,
    },
    async prepare(trial) {
      const contexts = objects(trial, 100).map(({ id }) => ({
        name: id,
        context: { cluster: id },
      }));
      const file = await faultyFile(
        trial,
        'config',
        stringify({ contexts }, { collectionStyle: 'flow' }),
      );
      return async () => `${(await loadKubeconfig(file, {})).contexts.size} contexts`;
    },
  },
  {
    name: 'the output of a credential plugin',
    usual: 'a token of 2,000 bytes',
    expected: {
      truncated: /^kubeconfig.pluginFailed.*did not print/,
      duplicated: /^kubeconfig.pluginFailed.*did not print/,
      slow: /^kubeconfig.pluginFailed.*did not finish/,
      ...tooMuch(new RegExp(`^kubeconfig.pluginFailed.*more than ${MAX_PLUGIN_BYTES >> 20} MiB`)),
    },
    async prepare(trial) {
      const apiVersion = 'client.authentication.k8s.io/v1';
      const valid = json({ apiVersion, status: { token: 'a'.repeat(2000 * trial.scale) } });
      const plugin = { apiVersion, command: 'cat', args: [await faultyFile(trial, 'out', valid)] };
      const timeouts = timeoutsOf(trial, 'headers');
      const settings = { origin: '', pathPrefix: '', where: 'the mock', headers: {}, timeouts };
      const context = {
        cluster: {},
        settings,
        env: process.env,
        timeoutMs: timeouts.headers,
        signal,
      };
      return async () => `${(await runPlugin(plugin, context)).token?.length ?? 0} bytes`;
    },
  },
  {
    name: 'a compressed response of Kubernetes',
    usual: '10,000 objects',
    // The callers parse the text.
    expected: {
      truncated: /^read/,
      duplicated: /^read/,
      slow: /^http.timeout/,
      ...tooMuch(/^http.tooLarge.* 65536 KiB/),
    },
    async prepare(trial) {
      const valid = json(objects(trial, 10_000));
      const server = await mockServer((_, response) => {
        const gzip = createGzip({ level: 1, flush: constants.Z_SYNC_FLUSH });
        send(gzip, faulty(valid, trial, MAX_TEXT_BYTES));
        send(response.setHeader('content-encoding', 'gzip'), gzip);
      });
      const kubeconfig = join(trial.folder, 'config');
      const contexts = [{ name: 'a', context: { cluster: 'a' } }];
      await writeFile(
        kubeconfig,
        json({ contexts, clusters: [{ name: 'a', cluster: { server } }] }),
      );
      const connection = { kubeconfig, context: 'a' };
      const client = await openClient(
        { name: 'mock', system: 'kubernetes', connection, secrets: {} },
        {},
      );
      const request = { path: '/', headersTimeout: timeoutsOf(trial, 'headers').headers, signal };
      return async () => `${(await client.send(request)).text.length} characters`;
    },
  },
];
