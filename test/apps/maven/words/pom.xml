<project>
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>example</groupId><artifactId>hello</artifactId><version>1</version></parent>
  <artifactId>words</artifactId>
</project>
