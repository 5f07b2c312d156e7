import { textToShown } from '../../../../core/util/fileName';
import type { Contents, ContentsObject } from '../../../../core/ports';
import {
  buildCreateRequest,
  type CreateOptions,
  type TargetIds,
} from '../../objects/createRequest';
import { objectAt, omitKeys, textAt, toJson, type JsonObject } from '../../../shared/jsonValues';
import type { Definition, SwarmManifest } from '../../archive/layout';
import { nameMapOf, portable, type NameMap } from '../../objects/portable';
import { mapReferences, type ReferenceKind } from '../../objects/references';
import { nameByContent } from '../../changes/model';

/**
 * The definitions of a backup, or of the cluster at one moment, in the engine's own JSON. The contents tree shows services
 * without their IDs and versions, and configs without their labels.
 */
export class SwarmState {
  readonly names: NameMap;
  private readonly byPath: ReadonlyMap<string, Definition>;

  constructor(
    readonly definitions: readonly Definition[],
    readonly manifest?: SwarmManifest,
  ) {
    this.names = nameMapOf(definitions);
    this.byPath = new Map(definitions.map((one) => [pathOf(one.id), one]));
  }

  /** @param path as in the contents tree: `service/web` */
  at(path: string): Definition | undefined {
    return this.byPath.get(path);
  }

  config(name: string): Definition | undefined {
    return this.at(configPath(name));
  }

  get services(): Definition[] {
    return this.definitions.filter(({ kind }) => kind === 'service');
  }

  /** Lists the names of the configs that a service of this state uses. */
  configsOf(service: Definition): string[] {
    return [...new Set(this.referencesOf(service, 'config').values())];
  }

  /** Returns the names of the objects that a service of this state uses, by their IDs. */
  referencesOf(service: Definition, wanted: ReferenceKind): Map<string, string> {
    const used = new Map<string, string>();
    mapReferences(objectAt(service.value, 'Spec'), (kind, id, name) => {
      if (kind === wanted) used.set(id, this.names[kind].get(id) ?? name ?? id);
      return id;
    });
    return used;
  }

  /**
   * Builds the spec of a service of this state, with the IDs that its networks, secrets and nodes have in `target`.
   * @param config finds the config to use for a name
   */
  specFor(
    service: Definition,
    target: SwarmState,
    config: TargetIds['config'],
    options?: CreateOptions,
  ) {
    const find = (kind: 'network' | 'secret' | 'node') => (name: string) => {
      const id = idOf(target.at(pathOf(`${kind}/${name}`)));
      return id === undefined ? undefined : { id, name };
    };
    const ids = { network: find('network'), secret: find('secret'), node: find('node'), config };
    return buildCreateRequest(service, this.names, ids, options);
  }
}

/** Returns the state behind a contents tree, or behind one of its objects. */
export function stateOf({ model }: Contents | ContentsObject): SwarmState {
  if (model instanceof SwarmState) return model;
  throw new Error('This is not a swarm backup.');
}

export function definitionOf(object: ContentsObject): Definition {
  const definition = stateOf(object).at(object.path);
  if (definition === undefined) throw new Error(`${object.path} is not a definition.`);
  return definition;
}

export const pathOf = (id: string): string => textToShown(id);
export const configPath = (name: string): string => pathOf(`config/${name}`);

/** Returns the engine's ID of an object. */
export function idOf(definition: Definition | undefined): string | undefined {
  return textAt(definition?.value, definition?.kind === 'network' ? 'Id' : 'ID');
}

/** Returns a text that is equal for equivalent definitions. */
export function comparableText(definition: Definition, names: NameMap): string {
  return toJson(portable(definition, names).body);
}

export function withSpec(definition: Definition, spec: JsonObject): Definition {
  return { ...definition, value: { ...definition.value, Spec: spec } };
}

const NO_NAMES = nameMapOf([]);

function configText(config: Definition, ...without: string[]): string {
  return toJson(omitKeys(portable(config, NO_NAMES).body, ...without));
}

/** Whether two configs differ at most in what Docker can change, and in their names. */
export function haveSameData(one: Definition, other: Definition): boolean {
  return configText(one, 'Name', 'Labels') === configText(other, 'Name', 'Labels');
}

/** Returns the name under which a config is added if its own name is in use. It is the same in every run. */
export function newNameOf(config: Definition): string {
  return nameByContent(config.name, configText(config));
}
