import type { ClusterConfig } from '../../core/config/parse';
import type { ErrorInfo } from '../../core/errors';
import type { ClusterStatus } from '../../core/model/model';
import type {
  FoundCluster,
  ListedDatabase,
  SurveyedFolder,
  SystemDefinition,
} from '../../core/ports';
import type { Choice } from '../dialog';
import type { FolderCaller } from '../folders/decideFolders';
import type { SetupCaller, TypedSecrets } from './caller';
import type { NewProposal } from './proposal';

/** A cluster type, with what is known of the cluster if it was found or described by flags. */
export interface ClusterChoice extends Choice, Pick<FoundCluster, 'name' | 'choices' | 'fields'> {
  system: SystemDefinition;
}

/** A cluster with an error is added although its test has failed. */
export type TestResult = { status: ClusterStatus | undefined } | { error: ErrorInfo };

/** What a cluster has reported about its data. A list is absent if the type has none, or if the query has failed. */
export interface SeenData {
  /** With the states that they have without the proposal. */
  folders?: readonly SurveyedFolder[] | undefined;
  databases?: readonly ListedDatabase[] | undefined;
  bytes?: number | undefined;
  lacksRestic?: boolean;
  /** The other nodes were looked at too. */
  usedRelay?: boolean;
}

/** The proposal for a new cluster, with the facts that it rests on. */
export interface NewCluster extends NewProposal {
  tested: TestResult;
  seen: SeenData;
}

/** What the editor and the command line supply to add a cluster. */
export interface AddingCaller extends SetupCaller, Pick<FolderCaller, 'askFolders'> {
  found: readonly ClusterChoice[];
  systems: readonly SystemDefinition[];
  configured: readonly ClusterConfig[];
  /** Offered before the clusters that were found. */
  unfinished: readonly ClusterConfig[];
  /** Also those of clusters whose settings are invalid. */
  takenNames: readonly string[];
  /** The answers of flags. Nothing is asked about the connection of a given cluster, unless its test fails. */
  given?: {
    cluster?: ClusterChoice | undefined;
    name?: string | undefined;
    encrypt?: boolean | undefined;
  };
  /** Tests whether the connection and its typed secrets allow a backup. It needs no passphrase. */
  test(
    config: ClusterConfig,
    system: SystemDefinition,
    typed: TypedSecrets,
  ): Promise<ClusterStatus | undefined>;
  /** The name may already have backups with another passphrase. Returns the passphrase to use, or throws. */
  checkPassphrase(config: ClusterConfig, system: SystemDefinition, typed: string): Promise<string>;
  showAdded(config: ClusterConfig, cluster: NewCluster, next: { backsUp: boolean }): Promise<void>;
}
