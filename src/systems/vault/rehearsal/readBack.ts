import type { RehearsalResult, RunContext } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { KvMount, listMounts } from '../api/kv';
import { isClosedNamespace, listNamespaces } from '../api/namespaces';
import type { OpenSnapshot } from './openSnapshot';

const MAX_NAMES_PER_MOUNT = 1000;
const MAX_NAMES_IN_NOTE = 20;

/** The snapshot is encrypted, so there is nothing to compare with. But Vault authenticates each value that it reads. */
export async function readBack(
  { client, auditDevices }: OpenSnapshot,
  hasNamespaces: boolean,
  { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
): Promise<RehearsalResult> {
  progress({ phase: 'Reading the secrets' });
  const restored = { mount: 0, 'auth method': 0, secret: 0 };
  const namespaces = [''];
  const closed: string[] = [];
  let isSample = false;
  for (const namespace of namespaces) {
    const mounts = await listMounts(client, `${namespace}sys/mounts`, signal).catch(
      (error: unknown) => {
        if (namespace === '' || !isClosedNamespace(error)) throw error;
        closed.push(namespace);
      },
    );
    if (mounts === undefined) continue;
    restored.mount += mounts.length;
    restored['auth method'] += (await listMounts(client, `${namespace}sys/auth`, signal)).length;
    for (const [path, mount] of mounts) {
      const kv = KvMount.of(client, { ...mount, path: namespace + path }, signal);
      if (kv === undefined) continue;
      const read = await readSecrets(kv);
      restored.secret += read.count;
      isSample ||= read.isSample;
    }
    if (hasNamespaces) namespaces.push(...(await listNamespaces(client, namespace, signal)));
  }
  const sample = isSample ? `, and more than ${MAX_NAMES_PER_MOUNT} names in a KV mount` : '';
  const named = (title: string, names: string[]) =>
    names.length === 0 ? [] : [`${title}: ${truncatedListText(names, MAX_NAMES_IN_NOTE)}.`];
  const namespace = namespaces.length - 1 - closed.length;
  return {
    restored: { ...restored, ...(namespace > 0 && { namespace }) },
    notes: [
      `Not tested: logins, secrets engines other than KV${sample}.`,
      ...named('These namespaces are sealed or locked, so nothing in them was read', closed),
      ...named('The backup has these audit devices', auditDevices),
    ],
  };
}

async function readSecrets(kv: KvMount): Promise<{ count: number; isSample: boolean }> {
  let pending = [kv.path];
  let count = 0;
  for (let step = 0; step < MAX_NAMES_PER_MOUNT; step++) {
    const name = pending.pop();
    if (name === undefined) break;
    if (name.endsWith('/')) pending = pending.concat(await kv.list(name));
    else if ((await kv.read(name)).data !== undefined) count++;
  }
  return { count, isSample: pending.length > 0 };
}
