import { objectAt, omitKeys, pickKeys, textAt } from '../../../shared/jsonValues';
import { nameSchema } from '../../objects/object';
import type { KubernetesObject } from '../../objects/object';
import { isSame } from '../../cluster/differences';
import type { Planning } from '../planning';
import { isOpen, note, refuse } from '../step';
import type { Step } from '../step';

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

/** Whether this is the empty account that the cluster adds to each new namespace. */
export function isEmptyDefaultAccount({ ref }: Step, live: KubernetesObject): boolean {
  if (ref.resource !== 'serviceaccounts' || ref.name !== 'default') return false;
  const metadata = { name: ref.name, namespace: ref.namespace ?? '' };
  return isSame(ref, live, { ...pickKeys(live, 'kind', 'apiVersion'), metadata });
}
