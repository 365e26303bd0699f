package io.coppice.parts.text;

import io.coppice.parts.value.TextBytes;

/** Growing bytes of text. Confined to one thread. */
public final class TextBuffer extends TextBytes {}
