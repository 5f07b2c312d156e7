import type { Definition } from '../../archive/layout';
import type { SwarmState } from './swarmState';

/** A service as the undo leaves it. */
export interface FutureService {
  path: string;
  name: string;
  /** Its definition in the earlier backup. For a service that is not undone itself, the current one. */
  definition: Definition;
  state: SwarmState;
  now: Definition | undefined;
  isUndone: boolean;
  /** For each config that the definition names, the config that the service will use. */
  configs: ReadonlyMap<string, string>;
}

/** A config that exists now, with other data than before. */
export interface ChangedConfig {
  from: Definition;
  now: Definition;
}

/** A config in use, whose previous value is added under a new name. */
export interface NewConfig extends ChangedConfig {
  target: string;
  /** The services that will use the new config. */
  users: FutureService[];
}

/** In the order in which they are carried out. */
export interface UndoSteps {
  createConfigs: Definition[];
  labelConfigs: ChangedConfig[];
  newConfigs: NewConfig[];
  deleteServices: Definition[];
  /** Configs that no service uses at this point. */
  replaceBefore: ChangedConfig[];
  writeServices: FutureService[];
  /** Configs that only the replaced definitions of services used. */
  replaceAfter: ChangedConfig[];
  deleteConfigs: Definition[];
}
