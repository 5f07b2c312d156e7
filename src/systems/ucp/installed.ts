import * as z from 'zod';
import { defined } from '../../core/util/defined';
import type { RunContext } from '../../core/ports';
import { callEngine } from '../docker/engine/callEngine';
import type { DockerEngine } from '../docker/engine/engine';
import { UCP_VOLUMES } from './archive/layout';

/* The parts of the engine's responses about containers that we read (moby api/swagger.yaml). */

/** Go writes unset values as null or omits them. Both become undefined. */
const nullToUndefined = <T>(value: T): NonNullable<T> | undefined => value ?? undefined;
const text = z.string();
const optionalText = text.nullish().transform(nullToUndefined);
const labels = z.record(text, text).nullish().transform(nullToUndefined);

/** A list of containers. */
export const containerListSchema = z
  .array(
    z.looseObject({
      Id: text,
      Names: z.array(text).nullish().transform(nullToUndefined),
      Image: optionalText,
      State: optionalText,
      /** "Up 3 hours (healthy)". */
      Status: optionalText,
      Labels: labels,
    }),
  )
  .nullable()
  .transform((list) => list ?? []);
export type ListedContainer = z.infer<typeof containerListSchema>[number];

/** An inspected container. */
export const containerSchema = z.looseObject({
  Id: text,
  Name: optionalText,
  Created: optionalText,
  Config: z.looseObject({
    Image: optionalText,
    Cmd: z.array(text).nullish().transform(nullToUndefined),
    Labels: labels,
  }),
  State: z.looseObject({
    Status: optionalText,
    Running: z.boolean().nullish().transform(nullToUndefined),
    StartedAt: optionalText,
  }),
});
export type InspectedContainer = z.infer<typeof containerSchema>;

export const exitSchema = z.looseObject({
  StatusCode: z.number(),
  Error: z.looseObject({ Message: optionalText }).nullish().transform(nullToUndefined),
});

/** The security options in `/info`: `name=selinux`, `name=seccomp,profile=default`. */
export const securitySchema = z.looseObject({
  SecurityOptions: z.array(text).nullish().transform(nullToUndefined),
});

/** The name without its slash. */
export function containerNameOf({ Names }: ListedContainer): string {
  return (Names?.find((name) => name.lastIndexOf('/') === 0) ?? '').slice(1);
}

/** The controller's label with the installed version. */
export const VERSION_LABEL = 'com.docker.ucp.version';
export const CONTROLLER = 'ucp-controller';

/** The parts of UCP that exist on one or more engines. */
export interface UcpInstallation {
  /** The controller's version. Undefined if there is no controller or no version label. */
  version?: string | undefined;
  /** The names of UCP's containers, running or not. */
  containers: readonly string[];
  /** Names of its volumes. */
  volumes: readonly string[];
}

/** Whether UCP has containers. Volumes alone are only leftovers. */
export function isInstalled({ containers }: UcpInstallation): boolean {
  return containers.length > 0;
}

/** Whether UCP has neither containers nor volumes. */
export function isAbsent({ containers, volumes }: UcpInstallation): boolean {
  return containers.length === 0 && volumes.length === 0;
}

export const volumesSchema = z.looseObject({
  Volumes: z.array(z.looseObject({ Name: z.string() })).nullish(),
});

/** Reads which parts of UCP exist on an engine. The command container `ucp` does not count. */
export async function readInstallation(
  engine: DockerEngine,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<UcpInstallation> {
  const [containers, volumes] = await Promise.all([
    callEngine(
      engine,
      (docker) => docker.listContainers({ all: true }),
      { purpose: 'list its containers', signal },
      containerListSchema,
    ),
    callEngine(
      engine,
      (docker) => docker.listVolumes(),
      { purpose: 'list its volumes', signal },
      volumesSchema,
    ),
  ]);
  const ucpContainers = containers.flatMap(({ Names, Labels }) => {
    const name = (Names ?? []).map((n) => n.replace(/^\//, '')).find((n) => n.startsWith('ucp-'));
    return name === undefined ? [] : [{ name, version: Labels?.[VERSION_LABEL] }];
  });
  const controller = ucpContainers.find(({ name }) => name === CONTROLLER);
  return {
    ...defined({ version: controller?.version }),
    containers: ucpContainers.map(({ name }) => name),
    volumes: (volumes.Volumes ?? [])
      .map(({ Name }) => Name)
      .filter((name) => UCP_VOLUMES.includes(name)),
  };
}

/** Merges the results of several engines. */
export function mergeInstallations(all: readonly UcpInstallation[]): UcpInstallation {
  const version = all.find((one) => one.version !== undefined)?.version;
  return {
    ...defined({ version }),
    containers: [...new Set(all.flatMap(({ containers }) => containers))],
    volumes: [...new Set(all.flatMap(({ volumes }) => volumes))],
  };
}
