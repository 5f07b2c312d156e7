import { resolve } from 'node:path';
import { findNewClusters } from '../../runtime/setup/findNewClusters';
import type { ClusterConfig } from '../../core/config/parse';
import { toErrorInfo } from '../../core/errors';
import type { SystemDefinition } from '../../core/ports';
import { listText } from '../../text/figures';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { askChoice, askSetupQuestions } from '../terminal/questions';
import type { Fields } from '../terminal/questions';

export interface ChosenCluster {
  system: SystemDefinition;
  fields: Fields;
  /** A proposed name. */
  name?: string | undefined;
}

export interface ClusterOptions {
  system?: string;
  set?: [field: string, value: string][];
}

const SET_EXAMPLE = 'Add --system TYPE and --set FIELD=VALUE: see "cluster-backup init --help".';

/**
 * Returns the cluster that the options describe, or one that is found on this machine and not configured yet.
 *
 * @throws `cli.usage`, `core.cancelled`
 */
export async function chooseCluster(
  cli: Cli,
  configured: readonly ClusterConfig[],
  options: ClusterOptions,
): Promise<ChosenCluster> {
  const all = await cli.services.systems();
  const systems = all.filter(({ id }) => id === (options.system ?? id));
  const [first] = systems;
  if (first === undefined || (options.set !== undefined && options.system === undefined)) {
    throw cliErrors.usage({
      message: first ? '--set needs --system.' : `There is no cluster type "${options.system}".`,
      next: `Use --system with one of: ${all.map(({ id }) => id).join(', ')}.`,
    });
  }
  if (options.set !== undefined)
    return { system: first, fields: toFields(cli, first, options.set) };
  const found = await offeredClusters(cli, { systems: all, only: options.system, configured });
  if (!cli.interactive) {
    const [only] = found;
    if (only !== undefined && found.length === 1) return only;
    throw cliErrors.usage({
      message: only
        ? `Several clusters were found: ${listText(found.map(({ label }) => label))}.`
        : 'No new cluster was found on this machine.',
      next: only
        ? `Choose one with --system TYPE, or describe it. ${SET_EXAMPLE}`
        : describeAdvice(configured, options),
    });
  }
  if (found.length === 0) cli.out.note('No new cluster was found on this machine.');
  else {
    const chosen = await askChoice(cli, 'Select a cluster', [
      ...found,
      { label: 'Another cluster' },
    ]);
    if ('system' in chosen) return chosen;
  }
  const types = systems.map((system) => ({ label: system.title, system }));
  const system =
    types.length === 1 ? first : (await askChoice(cli, 'Select a cluster type', types)).system;
  return { system, fields: await askSetupQuestions(cli, system.setup ?? [], {}) };
}

function describeAdvice(configured: readonly ClusterConfig[], { system }: ClusterOptions): string {
  if (system === undefined) return SET_EXAMPLE;
  const names = configured.filter((one) => one.system === system).map(({ name }) => `"${name}"`);
  const known = names.length === 0 ? '' : `Already configured: ${listText(names)}. `;
  return `${known}Describe a new cluster with --set FIELD=VALUE: see "cluster-backup init --help".`;
}

async function offeredClusters(
  cli: Cli,
  search: Pick<Parameters<typeof findNewClusters>[0], 'systems' | 'only' | 'configured'>,
): Promise<(ChosenCluster & { label: string })[]> {
  const found = await findNewClusters({
    ...search,
    env: cli.terminal.env,
    onError: ({ title }, error) => {
      cli.out.warn(`The search for ${title} failed: ${toErrorInfo(error).message}`);
    },
  });
  return found.map(({ system, cluster: { label, from, name, fields, explicitFields } }) => ({
    label: `${label} (${from})`,
    system,
    name,
    fields: explicitFields ?? fields,
  }));
}

/** @throws `cli.usage` for a secret, and for a field that the cluster type does not have */
export function toFields(cli: Cli, system: SystemDefinition, pairs: [string, string][]): Fields {
  const entries = pairs.map(([field, value]): [string, unknown] => {
    if (system.secretFields.includes(field)) {
      const variable = /^env:(\w+)$/.exec(value)?.[1];
      if (variable !== undefined) return [field, { env: variable }];
      throw cliErrors.usage({
        message: `"${field}" is a secret, and the configuration never contains a secret.`,
        next: `Put the secret into an environment variable, and use --set ${field}=env:VARIABLE.`,
      });
    }
    const known = Object.keys(system.schema.shape);
    if (!known.includes(field)) {
      throw cliErrors.usage({
        message: `${system.title} has no field "${field}".`,
        next: `Use one of: ${known.join(', ')}.`,
      });
    }
    const isSwitch = system.schema.partial().safeParse({ [field]: true }).success;
    if (isSwitch && /^(true|false)$/.test(value)) return [field, value === 'true'];
    return [field, system.pathFields.includes(field) ? resolve(cli.terminal.cwd, value) : value];
  });
  return Object.fromEntries(entries);
}
