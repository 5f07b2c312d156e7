import { isIP } from 'node:net';
import { listAt, textAt, valueAt } from '../../shared/jsonValues';
import type { Resource } from '../objects/resource';
import { NAMESPACES } from '../cluster/survey';
import { pathOf } from '../objects/paths';
import { isBeingDeleted, type Located } from '../cluster/cluster';
import { ACCOUNT_NAME, ACCOUNTS } from '../restore/resources/accounts';
import { CRDS } from '../objects/known';
import type { SourceObject } from '../restore/step';
import { convertedVersionOf } from '../restore/plan/providers';

/** The largest range that every version allows, around an address of each family that the Services have. */
export function serviceRangesFor(objects: readonly SourceObject[]): string[] {
  const ranges = new Map<number, string>();
  for (const { object } of objects.filter(({ ref }) => ref.resource === 'services')) {
    for (const ip of listAt(object, 'spec', 'clusterIPs')) {
      if (typeof ip === 'string' && isIP(ip) !== 0)
        ranges.set(isIP(ip), `${ip}/${isIP(ip) === 4 ? 12 : 108}`);
    }
    // A headless Service with a selector needs its families too.
    if (valueAt(object, 'spec', 'selector') === undefined) continue;
    const families = listAt(object, 'spec', 'ipFamilies');
    if (families.includes('IPv4') && !ranges.has(4)) ranges.set(4, '10.96.0.0/12');
    if (families.includes('IPv6') && !ranges.has(6)) ranges.set(6, 'fd00::/108');
  }
  return ranges.size === 0 ? ['10.96.0.0/12'] : [...ranges.values()];
}

/** The namespaces of objects, and the accounts of tokens, that the backup does not bring back. Namespaces come first. */
export function missingParents(objects: readonly SourceObject[]): Located[] {
  const parents = new Map<string, Located>();
  const add = (resource: Resource, name: string | undefined, namespace?: string) => {
    if (name === undefined) return;
    const ref = { resource: resource.id, namespace, name };
    parents.set(pathOf(ref), { resource, ref });
  };
  for (const { ref } of objects) add(NAMESPACES, ref.namespace);
  for (const { ref, object } of objects.filter((one) => one.ref.resource === 'secrets'))
    add(ACCOUNTS, textAt(object.metadata, 'annotations', ACCOUNT_NAME), ref.namespace);
  for (const { id, object } of objects) if (!isBeingDeleted(object)) parents.delete(id);
  return [...parents.values()];
}

/** The custom resources that the server can store only after a webhook has converted them. */
export function needingConversion(objects: readonly SourceObject[]): Set<SourceObject> {
  const crds = objects.filter(({ ref }) => ref.resource === CRDS);
  const stored = new Map(crds.map((crd) => [crd.ref.name, convertedVersionOf(crd)]));
  return new Set(
    objects.filter(
      ({ resource: { id, apiVersion } }) => (stored.get(id) ?? apiVersion) !== apiVersion,
    ),
  );
}
