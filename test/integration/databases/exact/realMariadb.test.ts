import { realSchemaTrials } from './support/realSchemas';
import { useMysql } from './support/site';

describe('The databases of applications, in MariaDB', () => {
  realSchemaTrials(useMysql('mariadb'));
});
