// The arithmetic of INCRBYFLOAT, which gives the same digits on every processor.
//
// A long double has 64 significant bits on x86-64 and 113 on ARM, with the same range. Active sites
// each add the same increments, and would end with different values. Every result is therefore
// rounded to 64 bits, the *extended* precision. On x86-64 these functions are the plain operations.
#pragma once

namespace banyan {

inline constexpr int kExtendedBits = 64;
inline constexpr long double kExtendedMax = 0xf.fffffffffffffffp16380L;

// Rounds value + rest to the nearest number with that many significant bits. `rest` is too small to
// change a long double of this size, so it only decides a tie.
long double round_to_bits(long double value, long double rest = 0, int bits = kExtendedBits);

// Both round the exact result once.
long double add_extended(long double a, long double b, int bits = kExtendedBits);
// It works like strtold().
long double read_extended(const char* text, char** end, int bits = kExtendedBits);

}  // namespace banyan
