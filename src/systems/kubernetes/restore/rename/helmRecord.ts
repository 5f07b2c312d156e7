import { isDeepStrictEqual } from 'node:util';
import { gunzipSync, gzipSync } from 'node:zlib';
import { parse } from 'yaml';
import { coreErrors } from '../../../../core/errors';
import { parseExact, stringifyExact } from '../../../shared/exactJson';
import { isObject, type JsonObject, listAt, objectAt, textAt } from '../../../shared/jsonValues';
import { MAX_OBJECT_BYTES } from '../../objects/object';
import { toYaml } from '../../objects/yaml';
import type { SourceObject } from '../step';
import { homeOf, type Namespaces, renameAt, renamedObject, typeOf } from './renamedObject';

/** Hooks and earlier revisions have types of which the backup may have no object. */
const NAMESPACED =
  /^((apps|batch|autoscaling)\/\w+|\/(ConfigMap|Secret|Service|ServiceAccount|Pod|PersistentVolumeClaim|Namespace)|policy\/PodDisruptionBudget|networking\.k8s\.io\/(Ingress|NetworkPolicy)|rbac\.authorization\.k8s\.io\/Role(Binding)?)$/;

/**
 * Helm deletes and overwrites whatever a revision lists. So the copy's lists only objects that are certainly in a
 * renamed namespace. The others are added to `shared`.
 */
export function renameRecord(
  copy: SourceObject,
  names: Namespaces,
  namespacedTypes: ReadonlySet<string>,
): void {
  const release = readRecord(copy);
  if (release === undefined) return;
  const home = textAt(release, 'namespace') ?? '';
  const renameDocument = (text: string): string[] => {
    const object = parseManifest(text);
    if (object === undefined) return [];
    const type = typeOf(object);
    const isNamespaced =
      (NAMESPACED.test(type) || namespacedTypes.has(type)) && !('items' in object);
    if (!isNamespaced || !names.has(homeOf(object) ?? home)) {
      const name = textAt(object, 'metadata', 'name') ?? '';
      (copy.shared ??= []).push(`${textAt(object, 'kind') ?? ''} ${name}`);
      return [];
    }
    const changed = renamedObject(object, names, home);
    return [`---${isDeepStrictEqual(changed, object) ? text : `\n${toYaml(changed)}`}`];
  };
  const manifestOf = (parent: unknown) =>
    `\n${textAt(parent, 'manifest') ?? ''}`.split(/^---/m).flatMap(renameDocument).join('');

  renameAt(release, 'namespace', names);
  release['manifest'] = manifestOf(release);
  release['hooks'] = listAt(release, 'hooks')
    .map((hook) => ({ ...objectAt(hook), manifest: manifestOf(hook) }))
    .filter(({ manifest }) => manifest !== '');
  writeRecord(copy, release);
}

const encodingOf = ({ ref }: SourceObject) => (ref.resource === 'secrets' ? 'base64' : 'utf8');

export function writeRecord(record: SourceObject, release: JsonObject): void {
  const text = gzipSync(stringifyExact(release)).toString('base64');
  objectAt(record.object, 'data')['release'] = Buffer.from(text).toString(encodingOf(record));
}

/** Returns undefined for what Helm can't read either. */
export function readRecord(record: SourceObject): JsonObject | undefined {
  const { id, object } = record;
  const text = Buffer.from(textAt(object, 'data', 'release') ?? '', encodingOf(record)).toString();
  const bytes = Buffer.from(text, 'base64');
  try {
    const options = { maxOutputLength: MAX_OBJECT_BYTES };
    return objectAt(
      parseExact((bytes[0] === 0x1f ? gunzipSync(bytes, options) : bytes).toString()),
    );
  } catch (error) {
    if (textAt(error, 'code') !== 'ERR_BUFFER_TOO_LARGE') return undefined;
    throw coreErrors.unsupported({
      message: `${id} has over ${MAX_OBJECT_BYTES >> 20} MiB, the limit for adapting a Helm release.`,
      next: 'Leave it out of the restore.',
    });
  }
}

/** As Kubernetes reads it: YAML 1.1, without times. */
function parseManifest(text: string): JsonObject | undefined {
  try {
    const value: unknown = parse(text, {
      version: '1.1',
      uniqueKeys: false,
      intAsBigInt: true,
      logLevel: 'error',
      customTags: (tags) =>
        tags.filter(
          (one) => typeof one === 'string' || !(one.format === 'TIME' || one.tag.endsWith('stamp')),
        ),
    });
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
