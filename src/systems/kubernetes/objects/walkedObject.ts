import { isUtf8 } from 'node:buffer';
import { generatedKind } from '../../../core/contents/compare';
import type { WalkedObject } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { type JsonObject, listAt, objectAt, omitKeys, textAt } from '../../shared/jsonValues';
import { isGenerated } from './generated';
import { releaseOf } from './helm';
import { maskedOf } from './masked';
import { type ObjectRef, pathOf } from './paths';
import { portableOf } from './portable';
import { readinessOf } from './readiness';
import { toYaml } from './yaml';
import type { Resource } from './resource';
import type { KubernetesObject } from './object';

export interface StoredObject {
  ref: ObjectRef;
  resource: Resource;
  object: KubernetesObject;
  json: Buffer;
}

/** What people have set in an object, as YAML. */
export function walkedObject({
  ref,
  resource: { kind },
  object,
  json,
}: StoredObject): WalkedObject {
  const { metadata } = object;
  const portable = portableOf(ref, object);
  const shown = ref.resource === 'secrets' ? withDecodedTexts(portable) : portable;
  const masked = maskedOf(ref, shown);
  const text = toYaml(shown);
  const owners = listAt(metadata, 'ownerReferences').map((owner) =>
    [textAt(owner, 'kind'), textAt(owner, 'name')].join(' '),
  );
  const created = textAt(metadata, 'creationTimestamp');
  const writes = listAt(metadata, 'managedFields').filter(
    (one) => textAt(one, 'subresource') !== 'status',
  );
  return {
    path: pathOf(ref),
    kind: isGenerated(ref, object) ? generatedKind(kind) : kind,
    value: Buffer.from(text),
    // An upgrade changes the version that the cluster prefers. The group is in the path.
    compared: text.replace(/^apiVersion: .*\n/m, ''),
    masked: masked === shown ? undefined : Buffer.from(toYaml(masked)),
    original: json,
    attributes: 'deletionTimestamp' in metadata ? { State: 'being deleted' } : undefined,
    facts: defined({
      Status: readinessOf(ref, object)?.text,
      'Helm release': releaseOf(ref, object)?.name,
      Owner: owners.length > 0 ? owners.join(', ') : undefined,
      Created: created,
      UID: textAt(metadata, 'uid'),
      'Resource version': textAt(metadata, 'resourceVersion'),
    }),
    changed:
      writes
        .flatMap((one) => textAt(one, 'time') ?? [])
        .sort()
        .at(-1) ?? created,
  };
}

/** So that a search finds a password. The server reads `stringData` as the same Secret. */
function withDecodedTexts(secret: JsonObject): JsonObject {
  const all = objectAt(secret, 'data');
  const texts = Object.keys(all).flatMap((key) => {
    const bytes = Buffer.from(textAt(all, key) ?? '', 'base64');
    return isUtf8(bytes) ? [[key, bytes.toString()] as const] : [];
  });
  if (texts.length === 0) return secret;
  const data = omitKeys(all, ...texts.map(([key]) => key));
  return {
    ...omitKeys(secret, 'data'),
    ...(Object.keys(data).length > 0 && { data }),
    stringData: Object.fromEntries(texts),
  };
}
