import { isDeepStrictEqual } from 'node:util';
import { objectAt, omitKeys, pickKeys, textAt, listAt } from '../../../shared/jsonValues';
import { type KubernetesObject, nameSchema } from '../../objects/object';
import { isSame } from '../../cluster/differences';
import type { Planning } from '../planning';
import { isOpen, note, refuse, type Step } from '../step';
import { takeFilledIn } from './platform';

export const ACCOUNTS = {
  id: 'serviceaccounts',
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  namespaced: true,
};
export const ACCOUNT_NAME = 'kubernetes.io/service-account.name';
const ACCOUNT_UID = 'kubernetes.io/service-account.uid';
const GENERATED_DATA = ['token', 'ca.crt', 'namespace'];

/** The cluster deletes a token of an account whose UID is gone, and fills in an empty one. */
export async function adaptSecret(step: Step, planning: Planning): Promise<void> {
  const { wanted, live } = step;
  if (textAt(wanted, 'type') !== 'kubernetes.io/service-account-token') return;
  const asLive = (path: string[], keys: string[]) => ({
    ...omitKeys(objectAt(wanted, ...path), ...keys),
    ...pickKeys(objectAt(live, ...path), ...keys),
  });
  wanted['data'] = asLive(['data'], GENERATED_DATA);
  wanted.metadata['annotations'] = asLive(['metadata', 'annotations'], [ACCOUNT_UID]);
  const name = nameSchema.safeParse(textAt(wanted.metadata, 'annotations', ACCOUNT_NAME)).data;
  if (live !== undefined || name === undefined) return;
  note(step, 'It gets a new token.', 'token');
  const ref = { ...step.ref, resource: ACCOUNTS.id, name };
  if ((await planning.read({ ref, resource: ACCOUNTS })) !== undefined) return;
  const account = planning.stepAt(ref);
  if (account !== undefined && isOpen(account)) step.needs.push(account);
  else
    refuse(
      step,
      'needsOther',
      `The cluster would delete it, because the service account ${name} does not exist. Restore that too.`,
    );
}

/** Kubernetes adds the first to each new namespace, and OpenShift the others. */
const AUTOMATIC = ['default', 'builder', 'deployer', 'pipeline'];

/** Whether this is an account of a new namespace, with nothing that a person has set. */
export function isEmptyAccount({ ref }: Step, live: KubernetesObject): boolean {
  if (ref.resource !== ACCOUNTS.id || !AUTOMATIC.includes(ref.name)) return false;
  const metadata = { name: ref.name, namespace: ref.namespace ?? '' };
  const empty = { ...pickKeys(live, 'kind', 'apiVersion'), metadata };
  takeFilledIn({ ref, wanted: empty, live });
  return isSame(ref, live, empty);
}

/** Adds the Secrets and annotations that the platform has given an account in a new namespace. */
export function keepAdditions({ wanted }: Step, live: KubernetesObject): void {
  for (const field of ['secrets', 'imagePullSecrets']) {
    const own = listAt(wanted, field);
    const added = listAt(live, field).filter(
      (one) => !own.some((other) => isDeepStrictEqual(one, other)),
    );
    if (added.length > 0) wanted[field] = [...own, ...added];
  }
  wanted.metadata['annotations'] = {
    ...objectAt(live.metadata, 'annotations'),
    ...objectAt(wanted.metadata, 'annotations'),
  };
}
