import java.util.ArrayDeque;
import java.util.Deque;

public class IntStack {
    private final Deque<Integer> numbers = new ArrayDeque<>();

    public void push(int number) {
        numbers.addLast(number);
    }

    public int pop() {
        return numbers.removeFirst();
    }

    public int size() {
        return numbers.size();
    }
}
