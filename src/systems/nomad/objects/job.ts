import { maskText } from '../../../core/masking/mask';
import * as z from 'zod';
import { hasCode } from '../../../core/errors';
import { fixedPauses, retry } from '../../../core/util/retry';
import { HttpStatusError } from '../../shared/http/client';
import { objectAt, omitKeys, type JsonObject } from '../../shared/jsonValues';
import { differingFields } from '../../shared/objects/differences';
import { maskOfValues, submittedValues } from '../contents/masking';
import { jobObject } from '../contents/objects';
import { nomadErrors } from '../errors';
import {
  allocationsText,
  interruptionOf,
  jobDifferences,
  jobPlanSchema,
  unplacedGroups,
} from './jobPlan';
import { type Access, type LiveObject, MISSING, type NomadObject, type Obstacle } from './object';
import { variablesReadBy } from './readers';

const liveSchema = z.looseObject({
  JobModifyIndex: z.number(),
  Stop: z.boolean().default(false),
});
const groupsSchema = z.array(
  z.object({
    Volumes: z.record(z.string(), z.object({ Sticky: z.boolean().optional() })).nullish(),
  }),
);
const evaluationsSchema = z.array(
  z.object({ Status: z.string(), WaitUntil: z.string().nullish() }),
);
const WHILE_PLACING = fixedPauses((error) => hasCode(error, 'nomad.stillPlacing'), {
  attempts: 120,
  pauseMs: 250,
});
const sourceSchema = z.looseObject({ Source: z.string().default('') });

export const storedJobSchema = z.object({
  Job: liveSchema.extend({ ID: z.string().min(1), Namespace: z.string().min(1), Type: z.string() }),
  Submission: sourceSchema.nullish(),
});

/** A job with the source that it was submitted with. */
export class Job implements NomadObject {
  readonly namespace: string;
  readonly index: number;
  readonly hasStickyVolumes: boolean;
  readonly variables: readonly string[];
  readonly deletion = {
    reason: 'Its allocations are stopped, and it is purged with all its versions.',
  };
  readonly #path: string;
  readonly #spec: object;
  #isSourceDropped = false;

  constructor(private readonly stored: z.infer<typeof storedJobSchema>) {
    // Nomad would forward the job to the region that it names. A tag belongs to one version.
    const { Region: _, VersionTag: __, ...spec } = stored.Job;
    this.#spec = spec;
    this.#path = `/v1/job/${encodeURIComponent(spec.ID)}`;
    this.namespace = spec.Namespace;
    this.index = spec.JobModifyIndex;
    this.variables = spec.Stop ? [] : variablesReadBy(spec, spec.Namespace);
    this.hasStickyVolumes = (groupsSchema.safeParse(stored.Job['TaskGroups']).data ?? []).some(
      ({ Volumes }) => Object.values(Volumes ?? {}).some(({ Sticky }) => Sticky),
    );
  }

  async compare(access: Access, hasNamespace: boolean): Promise<LiveObject> {
    const obstacle = this.#obstacle();
    if (!hasNamespace) {
      const reason = `${this.#stateText(undefined)}Nomad can't plan its allocations before its namespace exists.`;
      return { ...MISSING, obstacle, reason };
    }
    // The index is read first, so that a change during the plan fails the write.
    const live = await this.#read(access);
    const plan = await this.#plan(access);
    const differences = live === undefined ? [] : jobDifferences(plan.Diff);
    // Nomad's diff ignores some blocks, and marks an unchanged scaling policy as edited.
    if (live !== undefined && differences.length === 0)
      differences.push(...differingFields(comparedFields(this.stored.Job), comparedFields(live)));
    const same = live !== undefined && differences.length === 0;
    // Nomad plans such a job as if it were launched now.
    const startsLater = Boolean(this.stored.Job['Periodic'] ?? this.stored.Job['ParameterizedJob']);
    const effect = startsLater ? 'Nothing runs until its next launch.' : allocationsText(plan);
    const tag = this.stored.Job['VersionTag'] ? ' Its version tag is not restored.' : '';
    return {
      index: live?.JobModifyIndex ?? 0,
      same,
      differences,
      obstacle,
      reason: same ? undefined : this.#stateText(live?.Stop) + effect + tag,
      interruption: startsLater ? undefined : interruptionOf(plan),
      unplaced: startsLater ? [] : unplacedGroups(plan),
    };
  }

  async write(access: Access, index: number): Promise<boolean> {
    const { Submission } = this.stored;
    const body = { Job: this.#spec, Submission, EnforceIndex: true, JobModifyIndex: index };
    try {
      const { text } = await access.client.send(
        'POST',
        '/v1/jobs',
        body,
        this.#question(access, 'register', 'submit-job'),
      );
      // Only the warning is used, because reading the source back would change its `-var` values.
      this.#isSourceDropped = /job source size of .{1,80} will be discarded/.test(text);
      return true;
    } catch (error) {
      if (isIndexMismatch(error)) return false;
      throw error;
    }
  }

  /** Nomad drops a source that exceeds `job_max_source_size`, and still registers the job. */
  missingParts(): string[] {
    return this.#isSourceDropped ? ['submitted source'] : [];
  }

  mask(text: string): string {
    return maskText(maskOfValues(submittedValues(objectAt(this.stored, 'Submission')))(text));
  }

  async delete(access: Access): Promise<boolean> {
    await retry(() => this.#assertPlaced(access), WHILE_PLACING, access.signal);
    if ((await this.#read(access))?.JobModifyIndex !== this.index) return false;
    const question = this.#question(access, 'purge', 'submit-job');
    const query = { ...question.query, purge: 'true' };
    await access.client.send('DELETE', this.#path, undefined, { ...question, query });
    return true;
  }

  /** A server of Nomad 1.11.3 crashes if a job is purged while it is placed. */
  async #assertPlaced(access: Access): Promise<void> {
    const question = this.#question(access, 'read', 'read-job');
    const evaluations = await access.client.find(
      `${this.#path}/evaluations`,
      evaluationsSchema,
      question,
    );
    // A retry of a failed allocation can be pending for an hour.
    const isDue = (time?: string | null) => !time || Date.parse(time) <= Date.now() + 1000;
    if (evaluations?.some(({ Status, WaitUntil }) => Status === 'pending' && isDue(WaitUntil))) {
      throw nomadErrors.stillPlacing({
        message: `The job "${this.stored.Job.ID}" was not purged, because Nomad is still placing it.`,
      });
    }
  }

  #obstacle(): Obstacle | undefined {
    const { Type, Stop, Status, Periodic, ParameterizedJob, Multiregion } = this.stored.Job;
    if (Multiregion)
      return { reason: 'It would also change other regions. Submit its source with Nomad.' };
    if (Stop || Periodic || ParameterizedJob || !['batch', 'sysbatch'].includes(Type))
      return undefined;
    const state = Status === 'dead' ? 'had finished before' : 'may have finished after';
    return {
      code: 'runsAgain',
      reason: `This batch job ${state} the backup, and would run again.`,
    };
  }

  #stateText(isStoppedNow: boolean | undefined): string {
    const { Stop, Periodic } = this.stored.Job;
    if (Stop && isStoppedNow === false) return 'It will be stopped, as in the backup. ';
    if (Stop) return 'It stays stopped, as in the backup. ';
    if (isStoppedNow === true) return 'It is stopped now, and will be started again. ';
    return Periodic && isStoppedNow === undefined ? 'Its schedule applies again. ' : '';
  }

  #read(access: Access) {
    return access.client.find(this.#path, liveSchema, this.#question(access, 'read', 'read-job'));
  }

  async #plan(access: Access) {
    const { client } = access;
    const question = this.#question(access, 'plan', 'submit-job');
    const { text } = await client.send(
      'POST',
      `${this.#path}/plan`,
      { Job: this.#spec, Diff: true },
      question,
    );
    return client.parse(text, jobPlanSchema, question);
  }

  #question({ signal }: Access, verb: string, capability: string) {
    const { namespace } = this;
    const needs = `the capability "${capability}" in the namespace "${namespace}"`;
    return {
      purpose: `${verb} the job "${this.stored.Job.ID}"`,
      needs,
      signal,
      query: { namespace },
    };
  }
}

/** What a comparison of two backups looks at. */
function comparedFields(job: object): JsonObject {
  const { value } = jobObject(omitKeys(objectAt(job), 'Region'), undefined, (text) => text);
  return objectAt(JSON.parse(value.toString()));
}

/** The status is 500, so only the text shows it (RegisterEnforceIndexErrPrefix in nomad/job_endpoint.go). */
function isIndexMismatch(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof HttpStatusError && cause.text.includes('Enforcing job modify index');
}
