// Describes the response of /v1/job/ID/plan (nomad/structs/diff.go, and JobPlanResponse in structs.go).
import * as z from 'zod';
import { countText } from '../../../text/figures';

/** Any other field can contain a secret, so only its name is shown. */
const SHOWN_FIELDS =
  /^(Stop|Priority)$|\.Resources\.(CPU|Cores|MemoryMB|MemoryMaxMB)$|^[^.]+\.Count$/;

const changeSchema = z.object({ Type: z.string(), Name: z.string().default('') });
const fieldsSchema = changeSchema.extend({
  Fields: z.array(changeSchema.extend({ Old: z.string(), New: z.string() })).nullish(),
});

interface Diff extends z.infer<typeof fieldsSchema> {
  Objects?: Diff[] | null | undefined;
  TaskGroups?: Diff[] | null | undefined;
  Tasks?: Diff[] | null | undefined;
}

const diffSchema: z.ZodType<Diff> = z.lazy(() => {
  const parts = z.array(diffSchema).nullish();
  return fieldsSchema.extend({ Objects: parts, TaskGroups: parts, Tasks: parts });
});

const counts = z.record(z.string(), z.number());

export const jobPlanSchema = z.object({
  Diff: diffSchema,
  Annotations: z
    .object({
      DesiredTGUpdates: z.record(z.string(), z.record(z.string(), z.number().catch(0))).nullish(),
    })
    .nullish(),
  FailedTGAllocs: z
    .record(
      z.string(),
      z.object({
        NodesEvaluated: z.number(),
        DimensionExhausted: counts.nullish(),
        ConstraintFiltered: counts.nullish(),
      }),
    )
    .nullish(),
});
type JobPlan = z.infer<typeof jobPlanSchema>;

export function jobDifferences(diff: Diff, prefix = ''): string[] {
  const isChanged = ({ Type }: { Type: string }) => Type !== 'None';
  const fields = (diff.Fields ?? []).filter(isChanged).map(({ Name, Old, New }) => {
    const isShown = SHOWN_FIELDS.test(prefix + Name) && Old !== '' && New !== '';
    return isShown ? `${prefix}${Name}: ${Old} now, ${New} in the backup` : prefix + Name;
  });
  const parts = [diff.Objects, diff.TaskGroups, diff.Tasks]
    .flatMap((list) => list ?? [])
    .filter(isChanged)
    .flatMap((part) =>
      part.Type === 'Edited' ? jobDifferences(part, `${prefix}${part.Name}.`) : prefix + part.Name,
    );
  return [...new Set([...fields, ...parts])];
}

const EFFECTS = {
  Place: 'to place',
  Canary: 'to place as canaries',
  DestructiveUpdate: 'to replace',
  InPlaceUpdate: 'to update in place',
  Migrate: 'to migrate',
  Stop: 'to stop',
  Preemptions: 'of other jobs to evict',
};

export function interruptionOf({ Annotations }: JobPlan): 'stops' | 'restarts' | undefined {
  const groups = Object.values(Annotations?.DesiredTGUpdates ?? {});
  const has = (...fields: string[]) => groups.some((group) => fields.some((one) => group[one]));
  if (has('DestructiveUpdate', 'Canary')) return 'restarts';
  if (!has('Stop')) return undefined;
  if (has('Place')) return 'restarts';
  // A job that only gets fewer allocations goes on running.
  return has('Ignore', 'InPlaceUpdate', 'Migrate') ? undefined : 'stops';
}

export function allocationsText({ Annotations }: JobPlan): string {
  const groups = Object.values(Annotations?.DesiredTGUpdates ?? {});
  const effects = Object.entries(EFFECTS).flatMap(([field, text]) => {
    const count = groups.reduce((sum, group) => sum + (group[field] ?? 0), 0);
    return count === 0 ? [] : `${countText(count)} ${text}`;
  });
  return effects.length === 0 ? 'No allocation changes.' : `Allocations: ${effects.join(', ')}.`;
}

/** Nomad's own reasons (scheduler/feasible.go). */
const OWN_REASON =
  /^missing (compatible host volumes|drivers|devices|(host )?network|CSI (plugin|Volume))/;

/** A job's own constraints are not quoted, because they can contain the values of `-var`. */
export function unplacedGroups({ FailedTGAllocs }: JobPlan): string[] {
  return Object.entries(FailedTGAllocs ?? {}).map(([group, metrics]) => {
    const exhausted = Object.keys(metrics.DimensionExhausted ?? {});
    if (exhausted.length > 0) return `Group "${group}" lacks resources: ${exhausted.join(', ')}.`;
    const reasons = Object.keys(metrics.ConstraintFiltered ?? {}).flatMap(
      (reason) => OWN_REASON.exec(reason)?.[0] ?? [],
    );
    if (reasons.length > 0) return `Group "${group}" has no suitable node: ${reasons.join(', ')}.`;
    return metrics.NodesEvaluated === 0
      ? `Group "${group}" has no ready node in its datacenters and node pool.`
      : `Group "${group}" has no node that meets its constraints.`;
  });
}
