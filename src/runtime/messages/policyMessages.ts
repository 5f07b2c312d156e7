import * as z from 'zod';
import { type CopyTarget, policySchema } from '../../core/config/policy';
import type { EditedPolicy, SetIn } from '../../core/config/editPolicy';
import type { PlanLine } from '../../core/model/plan';
import type { Sheet } from '../../core/model/sheet';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import type { ShownProblem } from './shownProblem';
import type { BackupModeInfo, RetentionSettings } from '../../core/ports';
import type { LastScheduled, RunTimes } from '../../core/ports/folderRecords';

export interface NamedBackup extends PolicyBackup {
  label?: string;
}

/** A setting that the form shows, but that is edited in the configuration file. */
export interface FileSetting {
  /** Path below the cluster: `policy.before`. */
  field: string;
  title: string;
  values: string[];
  isRisky?: boolean;
  setIn: SetIn;
}

/** What a cluster's page shows. Its form has the cluster's policy, and the platform's own limits. Contains no secret. */
export interface ShownPolicy {
  /** The cluster's problems and settings. Without them, the page shows the form. */
  values?: Sheet;
  cluster: string;
  /** Title of the cluster type. */
  system: string;
  /** ISO time of the last reading, where the forecast starts. */
  at?: string;
  /** A planned change. Each has its own number. `asks`: saving it needs a confirmation. */
  review?: { kind: string; items: PlanLine[]; request?: string; asks: boolean; number: number };
  busy?: 'reading' | 'planning' | 'asked' | 'saving';
  problem?: ShownProblem;
  /** Someone else changed the settings during the review, and they were read again. */
  overtaken?: true;
  /** The kind whose change was just saved. */
  saved?: string;
  /** The title of the button for the next step to encrypted backups with a copy. */
  nextStep?: string;
  /** The interval of the rehearsals that a recovery has left off. */
  rehearsalsOff?: string;
  /** Unsaved input from before the page was closed. */
  draft?: string;

  settings?: RetentionSettings;

  file?: string;
  /** As in `backupDueOf`. */
  key?: string;
  /** The first is the default. */
  modes?: readonly Pick<BackupModeInfo, 'id' | 'title' | 'hosted'>[];
  /** The platform stores backups. With `settings`, it also makes and deletes them. `refusal`: why we can't delete them. */
  platform?: { settings: boolean; refusal?: string | undefined };
  own?: EditedPolicy;
  /** The file's policy for all clusters. */
  inherited?: EditedPolicy;
  fileSettings?: FileSetting[];
  copies?: readonly CopyTarget[];
  /** Left out if they could not be read. */
  backups?: NamedBackup[];
  /** See `Observations.runTimes`. */
  runTimes?: RunTimes;
  lastScheduled?: LastScheduled;
  /** Whether this editor or an agent runs the schedules, and the last scheduled run in the activity log. */
  runs?: {
    here: boolean;
    server?: string;
    byAgent?: boolean;
    last?: { started: string; state: string };
  };
}

/** From the form to the editor. */
export const policyRequestSchema = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.enum([
      'ready',
      'refresh',
      'cancel',
      'diff',
      'back',
      'setting',
      'agent',
      'next',
      'rehearse',
    ]),
  }),
  /** The input has changed. The draft is empty if nothing is unsaved. */
  z.strictObject({ type: z.literal('keep'), draft: z.string().max(100_000) }),
  z.strictObject({
    type: z.literal('review'),
    /** Saves at once, unless the review has a warning. */
    saves: z.boolean().optional(),
    /** A platform's kind of environment, or `cluster`. */
    kind: z.string().min(1).max(100),
    edited: policySchema.omit({ before: true, after: true, notices: true }),
  }),
  /** `on` is the number of the review, or the field to show in the configuration file. */
  z.strictObject({ type: z.enum(['save', 'open']), on: z.string().max(100) }),
]);

export type PolicyRequest = z.infer<typeof policyRequestSchema>;

/** From the rest of a cluster's page to the editor. `edit` opens the form, and `leave` returns to the values. */
export const clusterRequestSchema = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('ready') }),
  z.strictObject({ type: z.literal('edit') }),
  z.strictObject({ type: z.literal('leave') }),
  /** `on` is the key of a button, or of a place. */
  z.strictObject({ type: z.enum(['fix', 'acknowledge']), on: z.string() }),
]);

export type ClusterRequest = z.infer<typeof clusterRequestSchema>;
