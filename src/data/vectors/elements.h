// Converts between the elements of vectors and numbers.
//
// Threads   None; pure functions.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "data/vectors/space.h"

namespace banyan::vectors {

// Returns whether the vector has the right length, and only finite elements within the range of a
// float. All other functions of this folder require that.
bool is_valid(const Space& space, Bytes vector);
// Returns false if the number does not fit. Integer elements take only integers.
bool append_element(Element element, double number, std::string& vector);
// `Number` is float or double.
template <class Number>
void decode(const Space& space, Bytes vector, std::vector<Number>& numbers);

}  // namespace banyan::vectors
