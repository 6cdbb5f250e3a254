// The inner loops of vector search. They are compiled for several instruction sets, and kernels()
// returns the best ones for this processor.
//
// Layout    *Packed* integers are 16-bit words, each with 2 integers of 8 bits or 4 of 4 bits. With
//           W words, the integer number `part * W + word` is that part of the word, counted from
//           the lowest bits. W is a multiple of 8.
// Threads   Any. No argument needs to be aligned.
#pragma once

#include <cstddef>
#include <cstdint>

namespace banyan::vectors {

struct Kernels {
  struct OfPacked {
    // The caller makes sure that the result fits.
    std::int32_t (*dot)(const std::int16_t* integers, const char* packed, std::size_t words);
    void (*unpack)(const char* packed, std::size_t words, std::int16_t* integers);
  };
  struct Products {
    float dot, square_of_second;
  };

  struct Range {
    float low, high;
  };

  OfPacked of_4_bits, of_8_bits;
  Range (*range)(const float* floats, std::size_t count);  // requires: count > 0
  // Rounds the number of steps from `offset` to each float, which must fit. Returns the sum of the
  // squares of the rounding errors, in steps.
  float (*round_to_steps)(const float* floats, std::size_t count, float offset, float step,
                          std::int16_t* integers);
  // The second argument of these two holds floats too.
  float (*squared_distance)(const float* first, const char* second, std::size_t count);
  Products (*products)(const float* first, const char* second, std::size_t count);
  float (*dot)(const char* first, const char* second, std::size_t count);  // of floats
};

Kernels kernels();

}  // namespace banyan::vectors
