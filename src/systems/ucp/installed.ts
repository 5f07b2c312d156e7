import * as z from 'zod';
import { defined } from '../../core/defined';
import type { RunContext } from '../../core/ports';
import type { DockerEngine } from '../shared/docker/engine/engine';
import { UCP_VOLUMES } from './archive/layout';

/* What we read of an engine's answers about containers (moby api/swagger.yaml). */

/** Go writes what is not set as null, or leaves it out: both are undefined here. */
const given = <T>(value: T): NonNullable<T> | undefined => value ?? undefined;
const text = z.string();
const optionalText = text.nullish().transform(given);
const labels = z.record(text, text).nullish().transform(given);

/** A container of a list. */
export const listedSchema = z
  .array(
    z.looseObject({
      Id: text,
      Names: z.array(text).nullish().transform(given),
      Image: optionalText,
      State: optionalText,
      /** "Up 3 hours (healthy)". */
      Status: optionalText,
      Labels: labels,
    }),
  )
  .nullable()
  .transform((list) => list ?? []);
export type ListedContainer = z.infer<typeof listedSchema>[number];

/** A container, looked at. */
export const containerSchema = z.looseObject({
  Id: text,
  Name: optionalText,
  Created: optionalText,
  Config: z.looseObject({
    Image: optionalText,
    Cmd: z.array(text).nullish().transform(given),
    Labels: labels,
  }),
  State: z.looseObject({
    Status: optionalText,
    Running: z.boolean().nullish().transform(given),
    StartedAt: optionalText,
  }),
});
export type InspectedContainer = z.infer<typeof containerSchema>;

export const exitSchema = z.looseObject({
  StatusCode: z.number(),
  Error: z.looseObject({ Message: optionalText }).nullish().transform(given),
});

/** What `/info` says of how an engine is secured: `name=selinux`, `name=seccomp,profile=default`. */
export const securitySchema = z.looseObject({
  SecurityOptions: z.array(text).nullish().transform(given),
});

/** The name without its slash. */
export function nameOf({ Names }: ListedContainer): string {
  return (Names?.find((name) => name.lastIndexOf('/') === 0) ?? '').slice(1);
}

/** Label on the controller that says which version is installed. */
export const VERSION_LABEL = 'com.docker.ucp.version';
export const CONTROLLER = 'ucp-controller';

/** What there is of the product on some engines. */
export interface Installed {
  /** Of a controller; undefined where there is none, or it does not say. */
  version?: string | undefined;
  /** Names of the product's containers, running or not. */
  containers: readonly string[];
  /** Names of its volumes. */
  volumes: readonly string[];
}

/** Whether anything that runs, or could, is there; volumes alone are remains. */
export function isInstalled({ containers }: Installed): boolean {
  return containers.length > 0;
}

/** Whether nothing of the product is there. */
export function isBare({ containers, volumes }: Installed): boolean {
  return containers.length === 0 && volumes.length === 0;
}

export const volumesSchema = z.looseObject({
  Volumes: z.array(z.looseObject({ Name: z.string() })).nullish(),
});

/** Looks what of the product is on an engine; the container of a run of ours, `ucp`, does not count. */
export async function lookInstalled(
  engine: DockerEngine,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<Installed> {
  const [containers, volumes] = await Promise.all([
    engine.json(
      '/containers/json',
      { query: { all: true }, purpose: 'list its containers', signal },
      listedSchema,
    ),
    engine.json('/volumes', { purpose: 'list its volumes', signal }, volumesSchema),
  ]);
  const own = containers.flatMap(({ Names, Labels }) => {
    const name = (Names ?? []).map((n) => n.replace(/^\//, '')).find((n) => n.startsWith('ucp-'));
    return name === undefined ? [] : [{ name, version: Labels?.[VERSION_LABEL] }];
  });
  const controller = own.find(({ name }) => name === CONTROLLER);
  return {
    ...defined({ version: controller?.version }),
    containers: own.map(({ name }) => name),
    volumes: (volumes.Volumes ?? [])
      .map(({ Name }) => Name)
      .filter((name) => UCP_VOLUMES.includes(name)),
  };
}

/** What there is on several engines, as one. */
export function joinInstalled(all: readonly Installed[]): Installed {
  const version = all.find((one) => one.version !== undefined)?.version;
  return {
    ...defined({ version }),
    containers: [...new Set(all.flatMap(({ containers }) => containers))],
    volumes: [...new Set(all.flatMap(({ volumes }) => volumes))],
  };
}
