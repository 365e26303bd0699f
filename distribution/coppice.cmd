@echo off
rem The coppice command for Windows, as bin\coppice.cmd of the archive. Try: coppice --help
rem
rem It runs the jars in lib\. Its cache is in LOCALAPPDATA\coppice, and may be deleted at any time.
rem
rem   JAVA_HOME       which Java, 17 or later; else the java on the PATH
rem   COPPICE_OPTS    more options for the JVM, for example -Xmx4g
setlocal DisableDelayedExpansion

set "lib=%~dp0..\lib"
set "jar="
if not exist "%lib%" goto no_jars
pushd "%lib%"
for %%j in (engine-cli-*.jar) do set "jar=%%~zj-%%~tj"
popd
if defined jar goto find_java
:no_jars
echo coppice: no jars in "%lib%": keep this script in the unpacked archive 1>&2
exit /b 1

:find_java
set "java=java.exe"
if exist "%JAVA_HOME%\bin\java.exe" set "java=%JAVA_HOME%\bin\java.exe"
set "version="
for /f "tokens=4" %%v in ('call "%java%" -fullversion 2^>^&1') do set "version=%%~v"
set "major=0"
for /f "delims=.+-" %%m in ("%version%") do set /a "major=%%m" 2>nul
if %major% GEQ 17 goto flags
echo coppice: Java 17 or later is needed: install it, or set JAVA_HOME 1>&2
exit /b 1

:flags
set "collector=-XX:+UseParallelGC"
rem A full collection of a large tree would cost a keeper its leadership.
if "%~1"=="keeper" set "collector=-XX:+UseG1GC"
rem It could cost a server its ZooKeeper session. G1 is the default of the JVM, so COPPICE_OPTS can choose another.
if "%~1"=="server" set "collector=-XX:GCTimeRatio=4 -XX:-G1UseAdaptiveIHOP -XX:MinHeapFreeRatio=0"
rem Else the default is Serial with one processor or little memory.
if "%~1"=="server" if %major% LEQ 25 set "collector=%collector% -XX:+AlwaysActAsServerClassMachine"
set "flags=%collector% -XX:-UsePerfData -Dfile.encoding=UTF-8 -Duser.language=en -Duser.country=US"
set "flags=%flags% -Dhttp.maxConnections=64 -Djdk.console=java.base -Dcoppice.terminal.detect=true"
if %major% GEQ 22 set "flags=%flags% --enable-native-access=ALL-UNNAMED"
if %major% GEQ 23 set "flags=%flags% --sun-misc-unsafe-memory-access=allow"

rem An archive of the classes that commands use, made once for each build and Java.
set "kind=classes"
if "%~1"=="server" set "kind=server"
set "jar=%jar::=%"
set "jar=%jar:/=%"
set "jar=%jar: =%"
set "cache=%LOCALAPPDATA%\coppice"
set "archive=%cache%\%kind%-%version%-%jar%.jsa"
if exist "%archive%" goto run
if exist "%archive%.none" goto run
mkdir "%cache%" 2>nul
set "made=%archive%.%RANDOM%"
"%java%" %flags% "-XX:ArchiveClassesAtExit=%made%" -Xlog:disable -cp "%lib%\*" io.coppice.cli.Training %kind% <nul >nul 2>&1
if %ERRORLEVEL% EQU 0 move /y "%made%" "%archive%" >nul 2>&1
if exist "%made%" del /f "%made%" >nul 2>&1
if not exist "%archive%" copy nul "%archive%.none" >nul 2>&1

:run
rem The output is UTF-8. The console gets its code page back at the end.
set "page="
for /f "tokens=2 delims=:." %%p in ('chcp ^<nul 2^>nul') do set "page=%%p"
if "%page%"==" 0" set "page="
if defined page chcp 65001 <nul >nul
rem The JVM gets its arguments in the system's code page. With this copy it notices lost letters.
set COPPICE_ARGUMENTS=%*
"%java%" %flags% -Xshare:auto "-XX:SharedArchiveFile=%archive%" -Xlog:disable %COPPICE_OPTS% -cp "%lib%\*" io.coppice.cli.Main %*
set "status=%ERRORLEVEL%"
if defined page chcp %page% <nul >nul
exit /b %status%
