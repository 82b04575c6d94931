<settings>
  <mirrors>
    <mirror><id>vendored</id><mirrorOf>*</mirrorOf><url>file://${env.PWD}/.repository</url></mirror>
  </mirrors>
</settings>
