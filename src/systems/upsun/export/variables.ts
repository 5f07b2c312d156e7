import * as z from 'zod';
import { maskText } from '../../../core/masking/mask';
import { secrecyOf } from '../../../core/masking/names';
import type { UpsunApi } from '../api/upsunApi';
import { variableSettingsSchema, type Variable } from '../archive/layout';
import { decodeVariable, type Container } from './containers';
import { OWN_PREFIX } from './records';

/** Returns the variables of a project and of one environment. The API hides sensitive values, but the apps have them. */
export async function readVariables(
  api: UpsunApi,
  environment: string,
  containers: readonly Container[],
  signal: AbortSignal,
): Promise<Variable[]> {
  const read = async (level: Variable['level'], owner: string) =>
    (await api.variables(owner, signal))
      .filter(({ name }) => !name.startsWith(OWN_PREFIX))
      .map(({ name, value, inherited, ...rest }): Variable => {
        const settings = variableSettingsSchema.parse(rest);
        const isSensitive = settings.is_sensitive === true;
        const isSecret = isSensitive || mayBeSecret(name, value);
        return {
          level,
          name,
          value: isSensitive ? undefined : value,
          isSecret,
          isInherited: inherited === true,
          settings,
        };
      });
  const all = (
    await Promise.all([
      read('project', api.project),
      read('environment', api.environment(environment)),
    ])
  ).flat();
  // A variable of the environment overrides that of the project.
  const effective = new Map(
    all.filter(({ settings }) => settings.is_enabled !== false).map((one) => [one.name, one]),
  );
  for (const variable of effective.values()) variable.value ??= runtimeValue(variable, containers);
  return all;
}

/** If in doubt, it is one, because an export without encryption stores the other variables readably. */
export function mayBeSecret(name: string, value = ''): boolean {
  return secrecyOf(name) !== undefined || maskText(value) !== value;
}

function runtimeValue(
  { name, settings }: Variable,
  containers: readonly Container[],
): string | undefined {
  const { application_scope: apps = [], visible_runtime: isVisible, is_json: isJson } = settings;
  const container = containers.find(
    ({ app, host }) => host && (apps.length === 0 || apps.includes(app)),
  );
  if (container === undefined || isVisible === false) return undefined;
  if (name.startsWith('env:')) return container.variables.get(name.slice('env:'.length));
  const value = decodeVariable(container.variables.get('PLATFORM_VARIABLES'), z.unknown())[name];
  return value === undefined || (typeof value === 'string' && !isJson)
    ? value
    : JSON.stringify(value);
}
