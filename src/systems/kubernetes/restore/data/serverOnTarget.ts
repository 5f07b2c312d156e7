import { posix } from 'node:path';
import { defined } from '../../../../core/util/defined';
import { mountWith } from '../../../../databases/files/dataFiles';
import { type JsonObject, listAt, objectAt, pickKeys, textAt } from '../../../shared/jsonValues';
import { claimOfPlace, type DatabaseDump } from '../../archive/storedData';
import type { Cluster } from '../../cluster/cluster';
import { workloadNamesOf } from '../../data/dumps';
import type { DatabaseRequest } from '../../data/helper/databasePod';
import { asSaved } from '../../data/helper/helperPod';
import { wantedClaims, type ClaimName } from '../../data/site/claimUsers';
import { findWorkloads } from '../../data/site/workloads';
import { mountsOf, serverPodOf } from '../../objects/containers';
import type { KubernetesObject } from '../../objects/object';
import { claimsOf, controllerOf, containersOf, podSpecOf } from '../../objects/pods';
import { CLAIM_RESOURCE, CLAIMS } from '../../objects/known';
import { isBound } from '../../data/chosenClaims';
import { isWritten, type Step } from '../step';
import { otherMounts } from '../../../../databases/load/otherMounts';
import { isLog } from '../../../../databases/record';

/**
 * Returns the pod that loads a dump. It is like the server that will run on the claim: the restored one, or else the
 * existing one, which may have a newer image.
 *
 * @param dump in the namespace that it goes to
 * @param followsServer the claim is the one that this server uses now, instead of the one in the backup
 */
export async function serverOnTarget(
  cluster: Cluster,
  steps: readonly Step[],
  dump: DatabaseDump,
  followsServer: boolean,
): Promise<DatabaseRequest> {
  const { namespace, database } = dump;
  const claim = claimOfPlace(database.place);
  const isNamed = ({ metadata }: KubernetesObject) => workloadNamesOf(dump).includes(metadata.name);
  const isOwner = (one: KubernetesObject) =>
    controllerOf(one)['kind'] !== 'Deployment' &&
    (isNamed(one) || wantedClaims(one).includes(claim));
  const owners = [
    ...steps.flatMap((one) =>
      isWritten(one) && one.ref.namespace === namespace ? one.wanted : [],
    ),
    ...(await findWorkloads(cluster, namespace, isOwner)).map(({ live }) => live),
  ].filter(isOwner);
  const saved = { ...asSaved(dump), claim };
  for (const owner of [...owners.filter(isNamed), ...owners]) {
    const containers = containersOf(owner);
    const named = containers.filter((one) => textAt(one, 'name') === dump.container);
    for (const container of named.length > 0 || !isNamed(owner) ? named : containers) {
      const { folder, ...variables } = variablesOf(container, dump);
      const mounts = mountsOf(owner, container, dump.workload).filter(
        (one) => one.claim === claim || (followsServer && one.claim !== undefined),
      );
      const { target, path, ...mount } =
        mountWith(mounts, folder) ??
        named.flatMap(() => mounts).find((one) => one.claim === claim) ??
        {};
      if (target === undefined || path === undefined) continue;
      const { user, pullSecrets, ...pod } = serverPodOf(owner, container);
      const own = { namespace, claim, ...defined(mount), target };
      return {
        ...saved,
        ...defined(mount),
        user,
        database: {
          ...saved.database,
          ...pod,
          ...variables,
          image: textAt(container, 'image') ?? database.image.name,
          // Those of a service account are only in the pod.
          pullSecrets: [...new Set([...pullSecrets, ...dump.pod.pullSecrets])],
          mount: { target, path },
          otherMounts: isLog(database) ? [] : await otherMountsOf(cluster, owner, container, own),
        },
      };
    }
  }
  return saved;
}

/** @param data the claim with the data folder, and where it is mounted */
async function otherMountsOf(
  cluster: Cluster,
  owner: KubernetesObject,
  container: JsonObject,
  data: ClaimName & { target: string },
) {
  const volumes = listAt(podSpecOf(owner), 'volumes');
  const unused = await sharedClaimsOf(cluster, owner, data);
  const mounts = listAt(container, 'volumeMounts').flatMap((own, index) => {
    if (textAt(own, 'subPathExpr')) return [];
    const found = objectAt(
      volumes.find((volume) => textAt(volume, 'name') === textAt(own, 'name')),
    );
    const claimName = textAt(found, 'persistentVolumeClaim', 'claimName') ?? '';
    // A pod may not start with a claim in two volumes, or with a missing subPath that it can't create.
    const source =
      !textAt(own, 'subPath') && unused.delete(claimName)
        ? { persistentVolumeClaim: { claimName, readOnly: true } }
        : objectSourceOf(found);
    if (source === undefined) return [];
    const name = `server-${index}`;
    return {
      target: posix.resolve('/', textAt(own, 'mountPath') ?? ''),
      volume: { name, ...source },
      mount: { ...pickKeys(objectAt(own), 'mountPath', 'subPath'), name, readOnly: true },
    };
  });
  return otherMounts(mounts, data.target);
}

function objectSourceOf(volume: JsonObject): JsonObject | undefined {
  const type = ['configMap', 'secret', 'image'].find((key) => key in volume);
  if (type === undefined) return undefined;
  // An operator may create it only later.
  return { [type]: { ...objectAt(volume, type), ...(type !== 'image' && { optional: true }) } };
}

/** Lists the server's other claims that many nodes can mount. Any other could keep the load from starting. */
async function sharedClaimsOf(cluster: Cluster, owner: KubernetesObject, data: ClaimName) {
  const shared = new Set<string>();
  for (const name of claimsOf(owner).filter((claim) => claim !== data.claim)) {
    const ref = { resource: CLAIMS, namespace: data.namespace, name };
    const live = await cluster.get({ resource: CLAIM_RESOURCE, ref });
    const modes = listAt(live, 'spec', 'accessModes');
    const isShared = modes.includes('ReadWriteMany') || modes.includes('ReadOnlyMany');
    if (isShared && isBound(live) && !textAt(live, 'metadata', 'deletionTimestamp'))
      shared.add(name);
  }
  return shared;
}

/** Gives a container the variable for the data folder as the server has it. Without one, the image decides. */
function variablesOf(
  container: JsonObject,
  { database: { folder, folderVariable } }: DatabaseDump,
) {
  if (folderVariable === undefined) return { folder, env: [], envFrom: [] };
  const own = listAt(container, 'env').findLast((one) => textAt(one, 'name') === folderVariable);
  if (own === undefined) return { folder, env: [], envFrom: listAt(container, 'envFrom') };
  const value = textAt(own, 'value');
  // The variables that it refers to would have other values in another pod.
  if (value?.includes('$('))
    return { folder, env: [{ name: folderVariable, value: folder }], envFrom: [] };
  return { folder: value ?? folder, env: [own], envFrom: [] };
}
