package io.coppice.parts.row;

import io.coppice.language.type.PlainType;
import io.coppice.parts.text.AddressText;
import java.lang.reflect.Type;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;

/** IPv4 as Inet4Address and IPv6 as Inet6Address. No name is ever looked up. */
final class AddressValues extends FixedWidthValues {
  AddressValues(PlainType type) {
    super(type.widthBytes());
  }

  @Override
  public Class<?> javaClass() {
    return width == 4 ? Inet4Address.class : Inet6Address.class;
  }

  private byte[] address(int row) {
    return width == 4 ? ByteBuffer.allocate(4).putInt((int) signed(row)).array() : bytes(row);
  }

  @Override
  Object value(int row) {
    try {
      return width == 4
          ? InetAddress.getByAddress(address(row))
          : Inet6Address.getByAddress(null, address(row), -1);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an address of " + width + " bytes", e);
    }
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    return boxed == byte[].class ? address(row) : super.converted(row, boxed, wanted);
  }

  @Override
  void put(int row, Object value) {
    byte[] address;
    if (value instanceof InetAddress given) {
      address = given.getAddress();
    } else if (value instanceof String text) {
      address = AddressText.parse(text, width);
    } else if (value instanceof byte[] given) {
      address = given;
    } else {
      throw mismatch(value);
    }
    if (address.length != 4 && address.length != width) {
      throw mismatch(value);
    }
    if (width == 4) {
      putBits(row, ByteBuffer.wrap(address).getInt());
      return;
    }
    putWord(row, 0, 0);
    putWord(row, 1, 0xFFFF0000L); // the prefix of an IPv4 address, ::ffff:
    System.arraycopy(address, 0, data, (row + 1) * width - address.length, address.length);
  }
}
