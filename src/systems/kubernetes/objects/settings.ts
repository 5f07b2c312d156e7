/* ConfigMaps and Secrets, and the workloads that read them. */
import { createHash } from 'node:crypto';
import { objectAt, textAt, valueAt, type JsonObject } from '../../shared/jsonValues';
import { podSpecOf } from './pods';

export const SETTINGS = ['configmaps', 'secrets'];

const REFERENCES = new Map([
  ...['configMap', 'configMapRef', 'configMapKeyRef'].map((key) => [key, 'configmaps'] as const),
  ...['secret', 'secretRef', 'secretKeyRef'].map((key) => [key, 'secrets'] as const),
]);

export interface SettingUse {
  resource: string;
  name: string;
  /** Undefined if all keys are read. */
  key: string | undefined;
  isOptional: boolean;
}

/** A digest of each value, by its key. */
export type SettingDigests = ReadonlyMap<string, string>;

/** Returns what the pods of a workload read, as variables or as files. */
export function settingsReadBy(workload: JsonObject): SettingUse[] {
  const within = (value: unknown): SettingUse[] =>
    Object.entries(typeof value === 'object' ? (value ?? {}) : {}).flatMap(([field, inner]) => {
      const resource = REFERENCES.get(field);
      if (resource === undefined) return within(inner);
      const name = textAt(inner, 'secretName') ?? textAt(inner, 'name');
      const isOptional = valueAt(inner, 'optional') === true;
      return name === undefined ? [] : { resource, name, key: textAt(inner, 'key'), isOptional };
    });
  return within(podSpecOf(workload));
}

export function digestsOf(setting: JsonObject): SettingDigests {
  const values = { ...objectAt(setting, 'data'), ...objectAt(setting, 'binaryData') };
  const digestOf = (value: unknown) => createHash('sha256').update(String(value)).digest('base64');
  return new Map(Object.entries(values).map(([key, value]) => [key, digestOf(value)]));
}

export function differsFor({ key }: SettingUse, before: SettingDigests, after: SettingDigests) {
  const keys = key === undefined ? [...before.keys(), ...after.keys()] : [key];
  return keys.some((read) => before.get(read) !== after.get(read));
}
