import type { Discovery } from './api/discovery';
import { listObjects } from './api/list';
import { namespacesToList, passes, selectionOf } from './archive/selection';
import { volumeId } from './archive/storedData';
import { listNamespaces } from './cluster/survey';
import type { KubernetesClient } from './connection/client';
import { isBound, wantsData } from './data/chosenClaims';
import { claimNameOf } from './data/site/claimUsers';
import { CLAIM_RESOURCE as resource } from './objects/known';
import type { Settings } from './settings';

/** See `ClusterStatus.existing`. What the user may not list is left out. */
export async function existingPlaces(
  client: KubernetesClient,
  { resources }: Discovery,
  settings: Partial<Settings>,
  signal: AbortSignal,
): Promise<string[]> {
  const selection = selectionOf(settings, resources);
  const isSelected = (namespace: string) => passes(selection.namespaces, namespace);
  const namespaces = ((await listNamespaces(client, signal)) ?? []).filter(isSelected);
  const ids = namespaces.map((name) => `namespace/${name}`);
  for (const namespace of namespacesToList(selection, resource)) {
    await listObjects(client, { resource, namespace, signal }, (claim) => {
      const name = claimNameOf(claim);
      if (isSelected(name.namespace) && isBound(claim) && wantsData(settings, claim))
        ids.push(volumeId(name));
    });
  }
  return ids;
}
