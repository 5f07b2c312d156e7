import { swarmAnswerFlags } from './docker/swarm/answerFlags';

/**
 * The flags that cluster types add to `restore`. A new type needs none, because `--answer` answers any question. They
 * are not in the registry, so that the help loads no definition.
 */
export const answerFlags = [...swarmAnswerFlags];
