import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.NoSuchElementException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IntStackTest {
    private final IntStack stack = new IntStack();

    @Test
    void lastInFirstOut() {
        stack.push(1);
        stack.push(2);
        assertEquals(2, stack.pop());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100})
    void size(int count) {
        for (int number = 0; number < count; number++) stack.push(number);
        assertEquals(count, stack.size());
    }

    @Test
    void popWhenEmpty() {
        assertThrows(NoSuchElementException.class, stack::pop);
    }
}
