package io.coppice.keeper.wire;

import java.util.Optional;

/** The request types of ZooKeeper's protocol, and those that ClickHouse Keeper adds from 500 on. */
public final class OpCode {
  public static final int CLOSE_SESSION = -11;
  public static final int ERROR = -1;
  public static final int CREATE = 1;
  public static final int DELETE = 2;
  public static final int EXISTS = 3;
  public static final int GET_DATA = 4;
  public static final int SET_DATA = 5;
  public static final int GET_ACL = 6;
  public static final int SET_ACL = 7;
  public static final int GET_CHILDREN = 8;
  public static final int SYNC = 9;
  public static final int PING = 11;
  public static final int GET_CHILDREN_WITH_STAT = 12;
  public static final int CHECK = 13;
  public static final int MULTI = 14;
  public static final int CREATE_WITH_STAT = 15;
  public static final int CHECK_WATCHES = 17;
  public static final int REMOVE_WATCHES = 18;
  public static final int CREATE_CONTAINER = 19;
  public static final int CREATE_TTL = 21;
  public static final int MULTI_READ = 22;
  public static final int AUTH = 100;
  public static final int SET_WATCHES = 101;
  public static final int GET_EPHEMERALS = 103;
  public static final int COUNT_DESCENDANTS = 104;
  public static final int SET_WATCHES_WITH_PERSISTENT = 105;
  public static final int ADD_WATCH = 106;
  public static final int WHO_AM_I = 107;
  public static final int FILTERED_LIST = 500;
  public static final int CHECK_NOT_EXISTS = 501;
  public static final int CREATE_IF_NOT_EXISTS = 502;

  private OpCode() {}

  /** The name of a request that goes through the log; empty for any other. */
  public static Optional<String> loggedName(int code) {
    return Optional.ofNullable(
        switch (code) {
          case CREATE, CREATE_WITH_STAT, CREATE_CONTAINER, CREATE_TTL -> "create";
          case CREATE_IF_NOT_EXISTS -> "createIfNotExists";
          case DELETE -> "delete";
          case SET_DATA -> "setData";
          case SET_ACL -> "setACL";
          case CHECK -> "check";
          case CHECK_NOT_EXISTS -> "checkNotExists";
          case MULTI -> "multi";
          case SYNC -> "sync";
          case CLOSE_SESSION -> "closeSession";
          default -> null;
        });
  }
}
