// Gives back the memory that a string or a vector holds beyond its size. The standard library's own
// function for this does nothing in a build without exceptions.
//
// Threads   None.
#pragma once

#include <iterator>

namespace banyan {

template <class Container>
void free_spare_room(Container& container) {
  if (container.capacity() == container.size()) return;
  Container(std::make_move_iterator(container.begin()), std::make_move_iterator(container.end()))
      .swap(container);
}

// For a string, which is copied at once.
template <class Container>
  requires requires(Container text) { text.c_str(); }
void free_spare_room(Container& text) {
  if (text.capacity() != text.size()) Container(text).swap(text);
}

}  // namespace banyan
