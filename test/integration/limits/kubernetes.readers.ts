import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { listNamespaces } from '../../../src/systems/kubernetes/cluster/survey';
import { openClient } from '../../../src/systems/kubernetes/connection/client';
import { MAX_OBJECT_BYTES } from '../../../src/systems/kubernetes/objects/object';
import { kubeconfigText } from '../../support/kubernetes/kubeconfigText';
import { json, mockServer, objects, send, signal, timeoutsOf, tooMuch } from './mockServers';
import { faulty, type Reader } from './reader';

export const readers: Reader[] = [
  {
    name: 'a list of Kubernetes',
    usual: '10,000 objects',
    expected: {
      truncated: /^kubernetes.badResponse/,
      duplicated: /^kubernetes.badResponse/,
      slow: /^http.stalled/,
      ...tooMuch(/^kubernetes.badResponse.* 32 MiB/),
    },
    async prepare(trial) {
      const items = objects(trial, 10_000).map(({ id, name }) => ({
        metadata: { name: id },
        name,
      }));
      const valid = json({ metadata: {}, items });
      // Oversized input grows inside the last object, and endless input after it.
      const end = trial.fault === 'oversized' ? -2 : trial.fault === 'endless' ? -1 : undefined;
      const server = await mockServer((_, to) =>
        send(to, faulty(valid.subarray(0, end), trial, 2 * MAX_OBJECT_BYTES, ',')),
      );
      const kubeconfig = join(trial.folder, 'config');
      await writeFile(kubeconfig, kubeconfigText(server));
      const timeouts = {
        connect: 3600,
        headers: 3600,
        idle: timeoutsOf(trial, 'idle').idle / 1000,
      };
      const connection = { kubeconfig, timeouts };
      const client = await openClient(
        { name: 'mock', system: 'kubernetes', connection, secrets: {} },
        {},
      );
      return async () => `${(await listNamespaces(client, signal))?.length ?? 0} objects`;
    },
  },
];
