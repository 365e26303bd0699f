<?xml version="1.0" encoding="UTF-8"?>
<!--
  Writes a module's POMs that lead Maven from each former version to this one. The profile
  former-version runs it, and installs the results. ${former.template} names a file beside this one.
-->
<project default="write">
  <dirname property="former.templates" file="${ant.file}"/>

  <macrodef name="lead">
    <attribute name="from"/>
    <attribute name="file" default="@{from}"/>
    <sequential>
      <local name="former.version"/>
      <property name="former.version" value="@{from}"/>
      <copy file="${former.templates}/${former.template}" tofile="${project.build.directory}/former-@{file}.pom" overwrite="true" encoding="UTF-8">
        <filterchain>
          <expandproperties/>
        </filterchain>
      </copy>
    </sequential>
  </macrodef>

  <!--
    A release that is in the local repository stays as it is. The parent's POM decides for all modules,
    because modules of two versions do not work together. install-file cannot be skipped, so it then
    gets the POM of 0.1.0-SNAPSHOT once more.
  -->
  <macrodef name="lead-unless-installed">
    <attribute name="from"/>
    <sequential>
      <local name="former.chosen"/>
      <condition property="former.chosen" value="0.1.0-SNAPSHOT" else="@{from}">
        <resourcecount when="greater" count="0">
          <fileset dir="${settings.localRepository}/io/coppice" erroronmissingdir="false">
            <include name="coppice/@{from}/coppice-@{from}.pom"/>
            <include name="${project.artifactId}/@{from}/${project.artifactId}-@{from}.pom"/>
            <not>
              <contains text="Leads to version"/>
            </not>
          </fileset>
        </resourcecount>
      </condition>
      <lead from="${former.chosen}" file="@{from}"/>
    </sequential>
  </macrodef>

  <target name="write">
    <lead from="0.1.0-SNAPSHOT"/>
    <lead-unless-installed from="1.0.0"/>
  </target>
</project>
