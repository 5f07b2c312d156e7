import type { SystemDefinition } from '../../../src/core/ports';
import type { ApplicationPaths } from './application';
import type { Setting, World } from './world';

/** A real engine or cluster that runs the application. All sequences share it. */
export interface Platform
  extends ApplicationPaths, Pick<World, 'start' | 'remove' | 'restartEngine'> {
  definition: SystemDefinition;
  /** Selects the application and its places in a restore. */
  selector: string;
  /** About how many requests of a restore change something. */
  changingRequests: number;
  /** Deletes all that a sequence has left. @returns the cluster's entry for the next one */
  reset(seed: number, setting: Setting): Promise<object>;
  /** The paths that a place can have in a backup that is made now. */
  idsOf(place: string): string[];
  /** Absent if no path contains the name of a host. */
  renameHost?(): Promise<void>;
  /** Whether the platform runs the application. Undefined while it is changing that. */
  isRunning(): Promise<boolean | undefined>;
  /** The listener gets each request of the product, as `GET /path`. If it throws, the request does not arrive. */
  onRequest(listener: (request: string) => void): void;
  stop(): Promise<void>;
}
