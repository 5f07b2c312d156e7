import { type RawName, rawToText, textToRaw } from '../../../../core/util/fileName';
import { toErrorInfo } from '../../../../core/errors';
import type { DataContent } from '../../../../core/model/incrementalData';
import type { RestoreChoices } from '../../../../core/model/model';
import type { ClaimDataChange } from '../../../../core/model/changeTypes';
import type { PlanLine, PlannedChange } from '../../../../core/model/plan';
import type { DataReader, Place, Replacement, UnpackRequest } from '../../../../core/ports';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import type { PlaceUser } from '../../../../core/model/restoreRecord';
import { type Cluster, Refusal } from '../../cluster/cluster';
import type { Step } from '../step';
import { StepError } from '../../cluster/waitFor';
import type { DataRun } from '../../data/dataRun';
import { MOUNT } from '../../data/helper/helperPod';
import type { ClaimUser } from '../../objects/pods';
import type { ClaimName } from '../../data/site/claimUsers';
import type { NamespaceRecords } from '../../data/site/records';
import type { DatabaseRestore } from '../../../../databases/load/restoreDatabase';
import { isAtOrBelow } from '../../../../core/util/posixPaths';
import { FILER_FOLDER, FILER_PATTERN } from '../../archive/leftOut';
import { leftOutTest } from '../../../shared/excludedPaths';
import type { DatabaseDump } from '../../archive/storedData';
import type { DatabaseRequest } from '../../data/helper/databasePod';
import type { ListedFolders } from './savedFiles';

/** Loads a dump into a claim whose server is stopped. */
export interface DatabaseLoad extends Pick<DatabaseRestore, 'only' | 'fallback'> {
  /** In the namespace that it goes to. */
  dump: DatabaseDump;
  content: DataContent;
  request: DatabaseRequest;
  /** For a log: the server whose files it completes. */
  server?: DatabaseDump | undefined;
}

/** Writes a volume, or files and folders in it. */
export interface Fill extends ClaimName {
  /** One change for the whole volume, or one for each chosen path. */
  changes: ClaimDataChange[];
  /** The step that restores the PersistentVolumeClaim object. */
  step: Step;
  content: DataContent;
  /** As in `StoredVolume`. */
  excluded?: string[] | undefined;
  /** As `UnpackRequest.include`. */
  paths?: RawName[] | undefined;
  /** As in `Place`. It stays so if an interrupted restore has bound the claim. */
  isUnseen?: boolean;
  /** As in `HelperRequest`. */
  keepsFiles?: boolean;
  /** The databases whose files are among these. The content lacks them, so they are loaded afterwards. */
  databases: DatabaseLoad[];
  user: ClaimUser | undefined;
  /** As in `Written`. */
  newOwner?: number;
  /** Set if several pods need the same node, because they share claims. */
  sharers?: ClaimUser[];
  /** The Job of the helper that has opened the content's repository. */
  probedHelper?: string;
  users: PlaceUser[];
  space?: Place['space'];
  lines: PlanLine[];
}

export interface DataPlanning {
  /** For dry runs. */
  cluster: Cluster;
  /** For the helpers that look at claims. */
  run: DataRun;
  choices: RestoreChoices;
  data: DataReader;
  listed: ListedFolders;
  records: NamespaceRecords;
}

export interface DataWriting {
  run: DataRun;
  choices: RestoreChoices;
  data: DataReader;
  replacement: Replacement;
}

export const isActive = ({ changes }: Pick<Fill, 'changes'>): boolean =>
  changes.some(isActiveChange);

export const replacesData = ({ chosen, action }: PlannedChange): boolean =>
  chosen && action === 'update';

export function unpackRequest(
  { content, paths, excluded }: Pick<Fill, 'content' | 'paths' | 'excluded'>,
  verb: string,
): UnpackRequest {
  const { id, repository, snapshot, time } = content;
  const unread = content.unread?.map(textToRaw);
  const isLeftOut = leftOutTest(excluded);
  const isLeftAlone: UnpackRequest['isLeftAlone'] = (name, live, saved) => {
    if (saved === undefined && unread?.some((one) => one === '' || isAtOrBelow(name, one)))
      return true;
    // A missing folder is created empty, because programs may expect it.
    if (live === undefined && saved?.type === 'directory') return false;
    return isLeftOut(rawToText(name), (saved ?? live)?.type === 'directory');
  };
  return {
    repository,
    snapshot,
    time,
    path: MOUNT,
    include: paths,
    keepsNfsAcls: true,
    // Listing a filer's snapshots would take long.
    exclude: ['lost+found', ...(excluded?.at(-1) === FILER_PATTERN ? [FILER_FOLDER] : [])].map(
      textToRaw,
    ),
    // The claim may be on a filer now, whose snapshots no safety backup has.
    neverDeleted: [textToRaw(FILER_FOLDER)],
    ...((unread ?? excluded) && { isLeftAlone }),
    phase: `${verb} ${id}`,
  };
}

export function problemText(error: unknown): string {
  if (error instanceof StepError || error instanceof Refusal) return error.message;
  const { message, next } = toErrorInfo(error);
  return `${message} ${next}`;
}
