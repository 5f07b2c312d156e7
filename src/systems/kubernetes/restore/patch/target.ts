import * as z from 'zod';
import { tryParse } from '../../../../core/util/catchErrors';
import { type JsonObject, objectAt, textAt } from '../../../shared/jsonValues';
import { parseLabelSelector } from '../../objects/labelSelector';
import { groupOf } from '../../objects/resource';
import type { SourceObject } from '../step';

export type Target = (source: SourceObject) => boolean;

/** A text that `parse` accepts. An empty one counts as not set, as in Kustomize. */
function parsed<T>(parse: (text: string) => T | undefined, message: string) {
  return z
    .string()
    .transform((text, context) => {
      const value = text === '' ? undefined : tryParse(() => parse(text));
      if (text !== '' && value === undefined) context.addIssue({ code: 'custom', message });
      return value;
    })
    .optional();
}

const pattern = parsed((text) => new RegExp(`^(?:${text})$`), 'is not a regular expression');
const selector = parsed(parseLabelSelector, 'is not a selector such as "app=web,tier in (a,b)"');

/** Follows `Selector` in sigs.k8s.io/kustomize/api/types. */
export const targetSchema = z
  .strictObject({
    group: pattern,
    version: pattern,
    kind: pattern,
    name: pattern,
    namespace: pattern,
    labelSelector: selector,
    annotationSelector: selector,
  })
  .transform(
    (target): Target =>
      ({ ref, resource: { apiVersion, kind }, object }) =>
        [
          target.group?.test(groupOf(apiVersion)),
          target.version?.test(apiVersion.replace(/.*\//, '')),
          target.kind?.test(kind),
          target.name?.test(ref.name),
          target.namespace?.test(ref.namespace ?? ''),
          target.labelSelector?.matches(object),
          target.annotationSelector?.matches({
            metadata: { labels: objectAt(object.metadata, 'annotations') },
          }),
        ].every((isMatch) => isMatch !== false),
  );

/** The object that a strategic merge patch names. Without a namespace, it may be in any. */
export function targetOfPatch(patch: JsonObject): Target | undefined {
  const [apiVersion, kind] = ['apiVersion', 'kind'].map((key) => textAt(patch, key));
  const [name, namespace] = ['name', 'namespace'].map((key) => textAt(patch, 'metadata', key));
  if (!apiVersion || !kind || !name) return undefined;
  return ({ ref, resource }) =>
    resource.apiVersion === apiVersion &&
    resource.kind === kind &&
    ref.name === name &&
    (!namespace || ref.namespace === namespace);
}
