import type { TextForm, TextsReader } from '../../../core/ports';
import { maskSharePasswords } from '../../../core/util/redact';
import { SwarmChecker } from './checker';
import type { Definition } from './layout';
import { nameMapOf, portable, portableText } from './portable';

/** Collects the definitions and Compose files of an archive, which come before its volumes. */
export class SwarmTextsReader extends SwarmChecker implements TextsReader {
  private readonly found: CollectedTexts;

  constructor() {
    const found: CollectedTexts = {
      definitions: [],
      texts: new Map(),
      stacks: new Map(),
      all: false,
    };
    super({
      definition: (definition, text) => {
        found.definitions.push(definition);
        found.texts.set(definition.id, text);
      },
      stack: (name, yaml) => void found.stacks.set(name, yaml),
      headEnd: () => void (found.all = true),
    });
    this.found = found;
  }

  get hasAll(): boolean {
    return this.found.all;
  }

  get created(): string | undefined {
    return this.manifest?.created;
  }

  text(id = '', as: TextForm): string | undefined {
    const text = this.unmasked(id, as);
    return text && maskSharePasswords(text);
  }

  private unmasked(id: string, as: TextForm): string | undefined {
    const { definitions, texts, stacks } = this.found;
    if (as === 'compose') return stacks.get(id);
    if (as === 'json') return texts.get(id)?.toString('utf8');
    const definition = definitions.find((one) => one.id === id);
    return definition && portableText(portable(definition, nameMapOf(definitions)));
  }
}

interface CollectedTexts {
  definitions: Definition[];
  /** By ID, as stored in the archive. */
  texts: Map<string, Buffer>;
  stacks: Map<string, string>;
  all: boolean;
}
